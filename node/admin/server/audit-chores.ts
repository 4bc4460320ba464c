/** What `web` does by itself for the audit: time stamps of the log, erasures that broke off, records of exports that had to wait. */
import { recordWaitingDisclosures } from '#node/admin/audit/record-disclosure.ts';
import { keepStamping } from '#node/admin/features/audit/checkpoint-stamps/stamp-checkpoints.ts';
import { keepFinishingErasures } from '#node/admin/features/users/erasure/erasure-adapter.ts';
import { certificateJudge } from '#node/mail/protect/answers/certificate-judge.ts';
import { caSettingsOf } from '#node/pki/ca/ca-settings.ts';
import { certificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { poll } from '#node/platform/runtime/poll.ts';
import type { PortSources } from './admin-ports.ts';

const WAITING_POLL_MS = 10_000;

/** Gives the function that stops them. */
export function startAuditChores(parts: PortSources): () => Promise<void> {
  const { ledger, keys, models, validate, nowMs, cluster, log } = parts;
  const judge = certificateJudge(models, validate, nowMs);
  const authority = certificateAuthority({ ledger, keys }, caSettingsOf(parts.settings));
  const stops = [
    keepStamping({ ...parts, judge }, () => cluster.leads('checkpoint-stamps')),
    keepFinishingErasures({ ...parts, authority }, () => cluster.leads('erasures')),
    poll(
      WAITING_POLL_MS,
      () => recordWaitingDisclosures(parts),
      (error) => log.warn({ error: error.message }, 'an export is not recorded yet'),
    ),
  ];
  return async () => void (await Promise.all(stops.map((stop) => stop())));
}
