by_include: included
