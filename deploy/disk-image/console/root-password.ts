/** The first password of root. Not by `passwd`: its prompt cannot be broken off when the other console has been quicker. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import type { Terminal } from './terminal.ts';

const CHARS_MIN = 12; // A serial console is often reached over a network.

/** Only the state that the image comes with counts as none: a password that the owner has locked (`!$y$…`) is one. */
export const hasRootPassword = (): boolean => !/^root:\*:/m.test(readFileSync('/etc/shadow', 'utf8'));

export async function setRootPassword({ askSecret, say }: Terminal): Promise<void> {
  say(`At least ${CHARS_MIN} characters. The keyboard has the US layout. Ctrl-C sets none.`);
  for (;;) {
    const password = await askSecret('New password: ');
    if (password.length < CHARS_MIN) say('  That is too short.');
    else if ((await askSecret('Retype new password: ')) !== password) say('  The two are not the same.');
    else {
      if (!hasRootPassword()) execFileSync('chpasswd', { input: `root:${password}\n` });
      return;
    }
  }
}
