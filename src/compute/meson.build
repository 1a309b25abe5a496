compute_inc = include_directories('.', '../common')
subdir('resources')
subdir('accounting')
subdir('pool')
