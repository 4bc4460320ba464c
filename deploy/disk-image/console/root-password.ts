/**
 * Sets the initial root password. `passwd` is not used, because its prompt cannot be cancelled if the other console
 * sets one first.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import type { Terminal } from './terminal.ts';

const CHARS_MIN = 12; // A serial console is often reachable over a network.

/** Only the image's initial state counts as having no password. A password that the owner has locked (`!$y$…`) still counts. */
export const hasRootPassword = (): boolean => !/^root:\*:/m.test(readFileSync('/etc/shadow', 'utf8'));

export async function setRootPassword({ askSecret, say }: Terminal): Promise<void> {
  say(`At least ${CHARS_MIN} characters. The keyboard has the US layout. Press Ctrl-C to cancel.`);
  for (;;) {
    const password = await askSecret('New password: ');
    if (password.length < CHARS_MIN) say('  That is too short.');
    else if ((await askSecret('Retype new password: ')) !== password) say('  The passwords do not match.');
    else {
      if (!hasRootPassword()) execFileSync('chpasswd', { input: `root:${password}\n` });
      return;
    }
  }
}
