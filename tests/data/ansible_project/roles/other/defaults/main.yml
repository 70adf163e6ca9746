of_other_role: other
