/**
 * Changes the network from a console. It writes the same files as the admin page does, but needs no gateway and makes no trial:
 * the console stays, whatever becomes of the network.
 */
import { applyPlan, planChange, waitUntilApplied } from '#node/host/network/apply-network.ts';
import type { NetworkChange } from '#node/host/network/network-change.ts';
import { RESOLVED_FILE } from '#node/host/network/network-files.ts';
import { readNetwork, runProgram } from '#node/host/network/read-network.ts';
import { askNetwork, type Dialog } from './network-questions.ts';

async function apply(change: NetworkChange): Promise<void> {
  // That undoes a trial of the admin page now. Later it would undo this change, too.
  await runProgram('/', 'systemctl', 'try-restart', 'sealgate-network');
  const { forth } = await planChange('/', change);
  const files = { [RESOLVED_FILE]: null, ...forth.files };
  await applyPlan('/', { ...forth, files, services: ['systemd-networkd', 'systemd-resolved'] });
  await waitUntilApplied('/', change);
}

/** False: it has failed, and has said why. Rejects when the questions are broken off. */
export async function changeNetwork(dialogue: Dialog): Promise<boolean> {
  const { interfaces } = await readNetwork('/');
  if (interfaces.length === 0) {
    dialogue.say('No network card was found.');
    return false;
  }
  dialogue.say('Ctrl-C leaves the network as it is.');
  const change = await askNetwork(dialogue, interfaces);
  dialogue.say('One moment.');
  try {
    await apply(change);
  } catch (error) {
    dialogue.say(`That did not work: ${(error as Error).message}`);
    return false;
  }
  dialogue.say('The network is set.');
  return true;
}
