/**
 * Runs one console: shows the status, redraws it on changes, and offers a menu. Until root has a password, anyone at a
 * console controls the machine. After that, the menu only leads to the login prompt.
 */
import { changeNetwork } from './change-network.ts';
import { hasRootPassword, setRootPassword } from './root-password.ts';
import { renderScreen } from './screen-text.ts';
import { readStatus } from './status.ts';
import { type Terminal, withTerminal } from './terminal.ts';

const POLL_MS = 1000;
/** Clears the scrollback too, so that a displayed password cannot be recovered. */
const CLEAR = '\x1b[H\x1b[2J\x1b[3J';

const currentText = (): string => renderScreen(readStatus(), hasRootPassword());
const needsAddress = (): boolean => readStatus()?.addresses.length === 0;

/** Returns null if the user cancels, or as soon as `condition` becomes false. */
async function promptWhile<T>(
  condition: () => boolean,
  interact: (terminal: Terminal) => Promise<T>,
): Promise<T | null> {
  const cancellation = new AbortController();
  const timer = setInterval(() => {
    if (!condition()) cancellation.abort();
  }, POLL_MS);
  try {
    return await withTerminal(interact, cancellation.signal);
  } finally {
    clearInterval(timer);
  }
}

const pause = (): Promise<unknown> => withTerminal(({ prompt }) => prompt('Press Enter. '));

async function runNetworkDialog(condition: () => boolean): Promise<void> {
  const succeeded = await promptWhile(() => condition() && !hasRootPassword(), changeNetwork);
  if (succeeded === false) await pause(); // Leaves time to read the reason.
}

/** Resolves when the user chooses to log in. */
export async function showScreen(): Promise<void> {
  let hasPrompted = false;
  for (;;) {
    const text = currentText();
    process.stdout.write(CLEAR);
    if (!hasPrompted && needsAddress() && !hasRootPassword()) {
      hasPrompted = true;
      console.log('Sealgate email encryption gateway\n\nThis machine did not get an address from DHCP.');
      // The other console may finish first, or DHCP may respond late.
      await runNetworkDialog(needsAddress);
      continue;
    }
    process.stdout.write(text);
    const input = await promptWhile(
      () => currentText() === text,
      ({ prompt }) => prompt('Type a letter and Enter: '),
    );
    const choice = input?.trim().toLowerCase();
    if (hasRootPassword()) {
      if (choice === 'l') return;
    } else if (choice === 'n') await runNetworkDialog(() => true);
    else if (choice === 'p') await promptWhile(() => !hasRootPassword(), setRootPassword);
  }
}
