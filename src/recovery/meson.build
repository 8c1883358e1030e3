recovery_sources = files('actor_check.cpp')
recovery_planted = files('boot_id_check.cpp', 'recovering.cpp')
