recovery_planted = files('actor_check.cpp', 'boot_id_check.cpp', 'recovering.cpp')
