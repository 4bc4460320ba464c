/** What `web` does for its machine without being asked: records acts that waited for the log, renews certificates by ACME, takes its turn in an upgrade. */

import { recordNotedActs } from '#node/admin/features/system/host/act-record.ts';
import { applianceKeeper, undoneRecorder } from '#node/admin/features/system/network/network-adapter.ts';
import {
  type RenewalParts,
  renewDue,
} from '#node/admin/features/system/server-certificates/renew-by-acme.ts';
import type { Upgrades } from '#node/admin/features/system/upgrade/upgrade-adapter.ts';
import { poll } from '#node/platform/runtime/poll.ts';

const POLL_MS = 2000; // An operator who has ordered a certificate waits for it; a look costs a few small reads.

/** Gives the function that stops them. It does not wait for the log or an authority: what is cut off is done after the next start. */
export function keepMachineChores(parts: RenewalParts, upgrades: Pick<Upgrades, 'look'>): () => void {
  let told = '';
  const onError = ({ message }: Error): void => {
    if (message !== told) parts.log.warn({ error: message }, 'a chore of this machine is tried again');
    told = message;
  };
  const stops = [
    poll(POLL_MS, () => recordNotedActs(parts), onError),
    poll(POLL_MS, undoneRecorder(parts, applianceKeeper()), onError),
    poll(POLL_MS, (stopped) => renewDue(parts, stopped), onError),
    poll(POLL_MS, upgrades.look, onError),
  ];
  return () => {
    for (const stop of stops) void stop();
  };
}
