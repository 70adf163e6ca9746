plugin: amazon.aws.aws_ec2
regions: [us-east-1]
