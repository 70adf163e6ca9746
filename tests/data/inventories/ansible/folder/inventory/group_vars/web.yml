ansible_user: web
