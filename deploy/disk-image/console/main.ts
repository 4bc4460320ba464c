/** `sealgate-console`: the disk image's screen and serial console. Runs as root (docs/install/disk-image.md). */
import { changeNetwork } from './change-network.ts';
import { showScreen } from './show-screen.ts';
import { withTerminal } from './terminal.ts';
import { watchMachine } from './watch-machine.ts';

const command = process.argv.slice(2).join(' ');
if (command === 'watch') await watchMachine();
else if (command === 'screen') await showScreen();
else if (command === 'network') process.exitCode = (await withTerminal(changeNetwork)) ? 0 : 1;
else {
  console.error(
    'sealgate-console network\n    prompts for the IP address, default gateway and DNS servers of this machine',
  );
  process.exitCode = 2;
}
