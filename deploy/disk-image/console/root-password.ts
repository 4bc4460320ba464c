/**
 * Sets the initial root password. `passwd` is not used, because its prompt cannot be cancelled if the other console
 * sets one first.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import type { Terminal } from './terminal.ts';

const PASSWORD_CHARS_MIN = 12; // A serial console is often reachable over a network.

/** Only the image's initial state counts as having no password. A password that the owner has locked (`!$y$…`) still counts. */
export const hasRootPassword = (): boolean => !/^root:\*:/m.test(readFileSync('/etc/shadow', 'utf8'));

export async function setRootPassword({ promptSecret, print }: Terminal): Promise<void> {
  print(`At least ${PASSWORD_CHARS_MIN} characters. The keyboard has the US layout. Press Ctrl-C to cancel.`);
  for (;;) {
    const password = await promptSecret('New password: ');
    if (password.length < PASSWORD_CHARS_MIN) print('  That is too short.');
    else if ((await promptSecret('Retype new password: ')) !== password)
      print('  The passwords do not match.');
    else {
      if (!hasRootPassword()) execFileSync('chpasswd', { input: `root:${password}\n` });
      return;
    }
  }
}
