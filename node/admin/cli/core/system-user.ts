/** The system account behind a command. The audit log shows it as the command's own claim, never as an operator. */
import { userInfo } from 'node:os';

function findAccountName(): string {
  try {
    return userInfo().username;
  } catch {
    return `uid ${process.getuid?.()}`; // The account has no name.
  }
}

/** `root`, or `anna, as root` through `sudo`. */
export function describeSystemUser(): string {
  const account = findAccountName();
  const { SUDO_USER: sudoUser } = process.env;
  return sudoUser && sudoUser !== account ? `${sudoUser}, as ${account}` : account;
}
