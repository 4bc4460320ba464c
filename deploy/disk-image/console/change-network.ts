/**
 * Changes the network configuration from a console. It writes the same files as the admin UI, but needs no running
 * gateway and no trial period, since a console stays reachable whatever happens to the network.
 */
import { applyPlan, planChange, waitUntilApplied } from '#node/host/network/apply-network.ts';
import type { NetworkChange } from '#node/host/network/network-change.ts';
import { RESOLVED_FILE } from '#node/host/network/network-files.ts';
import { readNetwork, runProgram } from '#node/host/network/read-network.ts';
import { type Dialog, promptForNetwork } from './network-questions.ts';

async function apply(change: NetworkChange): Promise<void> {
  // Revert any unconfirmed change from the admin UI now. If it were reverted later, this change would be lost too.
  await runProgram('/', 'systemctl', 'try-restart', 'sealgate-network');
  const { plan } = await planChange('/', change);
  const files = { [RESOLVED_FILE]: null, ...plan.files };
  await applyPlan('/', { ...plan, files, services: ['systemd-networkd', 'systemd-resolved'] });
  await waitUntilApplied('/', change);
}

/** Returns false after printing the reason for a failure. Rejects if the user cancels. */
export async function changeNetwork(dialog: Dialog): Promise<boolean> {
  const { interfaces } = await readNetwork('/');
  if (interfaces.length === 0) {
    dialog.print('No network card was found.');
    return false;
  }
  dialog.print('Press Ctrl-C to leave the network unchanged.');
  const change = await promptForNetwork(dialog, interfaces);
  dialog.print('Please wait.');
  try {
    await apply(change);
  } catch (error) {
    dialog.print(`The change failed: ${(error as Error).message}`);
    return false;
  }
  dialog.print('The network is configured.');
  return true;
}
