in_dependency_vars: base
