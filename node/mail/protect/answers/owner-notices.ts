/**
 * Tells people by mail that a certificate or key of theirs ends soon which the gateway cannot renew: an imported one, or one
 * whose private key they have on a smart card. Recorded first, so that of several gateways one sends it, once for each stage.
 */
import { addressKey } from '#domain/formats/address/address.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { OWNER_TEXTS } from '#domain/pki/certificates/ending-texts.ts';
import {
  OWNER_NOTICE_STREAM,
  OWNER_STAGES,
  type OwnerThing,
  ownerNoticeDecider,
} from '#domain/pki/certificates/owner-notice.ts';
import { isImported } from '#domain/pki/keys/key-record.ts';
import { domainOfKeys } from '#domain/users/domain-keys.ts';
import { type EndingParts, type EndingRow, endingsOf } from '#node/pki/ca/endings.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { type EndingMail, sendEndingMail } from './ending-mail.ts';

interface OwnerPorts extends EndingParts {
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  readonly nowMs: () => number;
}

export async function tellOwners(ports: OwnerPorts): Promise<void> {
  const { models, settings, ledger } = ports;
  const at = ports.nowMs();
  // Also those that are known without their private key, which is on a smart card.
  const things = endingsOf(ports, at, at + OWNER_STAGES[0] * DAY_MS)
    .filter((row) => isOwners(row, models))
    .flatMap((row) => thingOf(row, at));
  if (things.length === 0) return;
  const command = { type: 'TellOwners' as const, things, at };
  const meta = {
    requestId: `owners|${settings.node}|${at}`,
    actor: `node/${settings.node}`,
    reason: 'it ends soon',
    atMs: at,
  };
  const done = await execute(ledger, ownerNoticeDecider, OWNER_NOTICE_STREAM, command, meta);
  const news =
    done.kind === 'done' ? done.events.flatMap((event) => ('things' in event ? event.things : [])) : [];
  for (const [owner, own = []] of Object.entries(Object.groupBy(news, (one) => one.owner))) {
    await sendEndingMail(ports, mailTo(owner, own, models));
  }
}

/** Somebody of ours has to get the next one; a partner's is not ours to care for. */
function isOwners({ what, id, name }: EndingRow, { people, ownKeys, externalIssuing }: ReadModels): boolean {
  // Nobody reads mail to the name that the keys of a whole domain have: the postmaster is told of them.
  if (id === null || people.domainOf(name) === null || domainOfKeys(name) !== null) return false;
  switch (what) {
    case 'own-imported-certificate': {
      const request = externalIssuing.requestOf(addressKey(name));
      // That authority is asked for the next one in time.
      return request.status !== 'answered' || id !== `smime/${request.certificate}`;
    }
    case 'own-openpgp': {
      const key = ownKeys.ofFingerprint(id.slice('openpgp/'.length));
      return key !== null && isImported(key.facts);
    }
    // Known here without its private key, which is on a card or in the owner's program.
    case 'partner-certificate':
    case 'partner-openpgp':
      return true;
    default:
      return false;
  }
}

/** In the last stage that has begun; none before the first, or when it is over. */
function thingOf({ id, name, endsAtMs }: EndingRow, atMs: number): OwnerThing[] {
  const days = OWNER_STAGES.findLast((stage) => endsAtMs < atMs + stage * DAY_MS);
  if (id === null || days === undefined || endsAtMs <= atMs) return [];
  return [{ owner: name, thing: id, endsAt: endsAtMs, days }];
}

function mailTo(owner: string, things: readonly OwnerThing[], { people }: ReadModels): EndingMail {
  const texts = OWNER_TEXTS[people.domainOf(owner)?.settings.language ?? 'en'];
  const lines = things.map(({ thing, endsAt }) => {
    const [kind = '', fingerprint = ''] = thing.split('/');
    const name = kind === 'openpgp' ? texts.key : texts.certificate;
    return `${new Date(endsAt).toISOString().slice(0, 10)}  ${name}, ${fingerprint.slice(0, 16)}`;
  });
  return { to: owner, subject: texts.subject, lines: [texts.what, '', ...lines, '', texts.next] };
}
