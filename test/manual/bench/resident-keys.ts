/**
 * The HSM key benchmark: S/MIME sign + encrypt end to end with an RSA-2048 signing key in SoftHSM, against a sender on
 * the same gateway whose key is in the log.
 */

import type { HsmKeysOverview } from '#node/admin/features/pki/hsm-keys/hsm-keys-service.ts';
import { softHsm } from '#test/support/node/pki/hsm/softhsm.ts';
import { benchGateway, importPartner, PARTNER, protectedBy } from './bench-gateway.ts';
import { alternate, type BenchRow, ratioRow } from './bench-row.ts';
import { countingSink, throughput } from './mail-load.ts';
import { ROUNDS, scaled } from './scale.ts';

const MAILS = scaled(400); // As in smime.ts.
const WARM_UP_MAILS = scaled(600);
const IN_LOG = 'in-log@example.org';
const IN_TOKEN = 'in-token@example.org';
const reason = 'bench';

export async function residentKeysRow(): Promise<BenchRow> {
  using cleanup = new DisposableStack();
  const soft = cleanup.adopt(softHsm(), (made) => made.remove());
  await using sink = await countingSink();
  await using gateway = await benchGateway(sink.port, protectedBy('smime'), {
    hsm: soft.makeToken('bench').settings,
  });
  const { admin, insidePort: port } = gateway;
  await importPartner(gateway);
  const profile = { validityDays: 365, key: 'rsa-2048', certificates: 'two', organization: null };
  await admin.mutate('issuance.setProfile', { domain: 'example.org', profile, reason });
  const send = (from: string, mails: number): Promise<number> =>
    throughput({ port, sink, mails, from, to: PARTNER });

  await send(IN_LOG, WARM_UP_MAILS); // Each sender's first message generates the keys.
  const choice = { authorities: false, signing: true, decryption: false, dkim: false };
  await admin.mutate('residentKeys.choose', { ...choice, reason });
  await send(IN_TOKEN, WARM_UP_MAILS);
  const { keys } = await admin.query<HsmKeysOverview>('residentKeys.read');
  const owners = keys.map(({ owner }) => owner).join();
  if (owners !== IN_TOKEN) throw new Error(`in the token are the keys of: ${owners}`);

  const rounds = await alternate(ROUNDS, {
    product: () => send(IN_TOKEN, MAILS),
    anchor: () => send(IN_LOG, MAILS),
  });
  return ratioRow(
    'P3',
    'S/MIME sign + encrypt, RSA-2048, signing key in SoftHSM, against one in the log',
    'messages/s',
    rounds,
  );
}
