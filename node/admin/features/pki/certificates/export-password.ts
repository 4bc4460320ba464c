/** The password of a file with private keys. Without one the consent is asked for, where one is needed, and nothing leaves. */

import {
  type GuardedAction,
  requestApproval,
} from '#node/admin/features/access/approvals/require-approval.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';

const PASSWORD_CHARS_MIN = 8; // It protects private keys on their way to another program.

export async function passwordFor(
  deps: ServiceDeps,
  action: GuardedAction,
  password: string,
  by: Actor,
): Promise<string> {
  if (password === '') await requestApproval(deps, action, by);
  if ([...password].length >= PASSWORD_CHARS_MIN) return password;
  const text = `Choose a password of at least ${PASSWORD_CHARS_MIN} characters for the file.`;
  throw new AdminRefusal('malformed', text);
}
