#include "commands/backup/backup_flags.h"

#include <string>

namespace kontiki::commands {

void add_bucket_flags(Syntax command, bucket::Access& access) {
  command.name("--bucket-endpoint URL", access.endpoint,
               "the server of the bucket (default: AWS, in AWS_REGION)");
  command.path("--bucket-keys FILE", access.keys_file,
               "file with the keys of the bucket, in AWS's format (default: those of the AWS_ variables)");
  const auto take = [&access](const std::string& word) -> Syntax::Taken {
    access.uses_instance_role = word == "true";
    return {};
  };
  command.on_value("--bucket-instance-role BOOL", take, "true: take the keys of this EC2 instance's role")
      .one_of({"true", "false"});
}

}  // namespace kontiki::commands
