/**
 * Runs one console: shows the status, redraws it on changes, and offers a menu. Until root has a password, anyone at a
 * console controls the machine. After that, the menu only leads to the login prompt.
 */
import { changeNetwork } from './change-network.ts';
import { hasRootPassword, setRootPassword } from './root-password.ts';
import { screenText } from './screen-text.ts';
import { readSituation } from './situation.ts';
import { atTerminal, type Terminal } from './terminal.ts';

const POLL_MS = 1000;
/** Clears the scrollback too, so that a displayed password cannot be recovered. */
const CLEAR = '\x1b[H\x1b[2J\x1b[3J';

const textNow = (): string => screenText(readSituation(), hasRootPassword());
const needsAddress = (): boolean => readSituation()?.addresses.length === 0;

/** Returns null if the user cancels, or as soon as `condition` becomes false. */
async function asLongAs<T>(
  holds: () => boolean,
  talk: (terminal: Terminal) => Promise<T>,
): Promise<T | null> {
  const ending = new AbortController();
  const timer = setInterval(() => holds() || ending.abort(), POLL_MS);
  try {
    return await atTerminal(talk, ending.signal);
  } finally {
    clearInterval(timer);
  }
}

const pause = (): Promise<unknown> => atTerminal(({ ask }) => ask('Press Enter. '));

async function networkDialogue(holds: () => boolean): Promise<void> {
  if ((await asLongAs(() => holds() && !hasRootPassword(), changeNetwork)) === false) await pause();
}

/** Resolves when the user chooses to log in. */
export async function showScreen(): Promise<void> {
  let hasAsked = false;
  for (;;) {
    const text = textNow();
    process.stdout.write(CLEAR);
    if (!hasAsked && needsAddress() && !hasRootPassword()) {
      hasAsked = true;
      console.log('Sealgate email encryption gateway\n\nThis machine did not get an address from DHCP.');
      // The other console may finish first, or DHCP may respond late.
      await networkDialogue(needsAddress);
      continue;
    }
    process.stdout.write(text);
    const typed = await asLongAs(
      () => textNow() === text,
      ({ ask }) => ask('Type a letter and Enter: '),
    );
    const choice = typed?.trim().toLowerCase();
    if (hasRootPassword()) {
      if (choice === 'l') return;
    } else if (choice === 'n') await networkDialogue(() => true);
    else if (choice === 'p') await asLongAs(() => !hasRootPassword(), setRootPassword);
  }
}
