by_other_vars: other
