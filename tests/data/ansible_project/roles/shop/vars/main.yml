in_role_vars: vars
