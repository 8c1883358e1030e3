port_lib = static_library('port', 'bucket_sizes.cpp', 'client.cpp', 'event.cpp', 'large_collection.cpp', 'notice.cpp', 'outbox.cpp', 'range_subscriptions.cpp', 'site_progress.cpp', include_directories: src_include, dependencies: [base, wire, storage, fmt])
port = declare_dependency(link_with: port_lib, include_directories: src_include, dependencies: [base, wire, storage])
