compute_inc = include_directories('.', '../common')
subdir('resources')
subdir('tenant')
subdir('pool')
