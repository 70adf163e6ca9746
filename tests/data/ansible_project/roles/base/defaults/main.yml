in_defaults: base
of_dependency: base
