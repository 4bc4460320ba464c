/** `sealgate-console`: the screen and the serial console of the disk image. It runs as root (docs/install/disk-image.md). */
import { changeNetwork } from './change-network.ts';
import { showScreen } from './show-screen.ts';
import { atTerminal } from './terminal.ts';
import { watchMachine } from './watch-machine.ts';

const word = process.argv.slice(2).join(' ');
if (word === 'watch') await watchMachine();
else if (word === 'screen') await showScreen();
else if (word === 'network') process.exitCode = (await atTerminal(changeNetwork)) ? 0 : 1;
else {
  console.error(
    'sealgate-console network\n    asks for address, default gateway and DNS servers of this machine',
  );
  process.exitCode = 2;
}
