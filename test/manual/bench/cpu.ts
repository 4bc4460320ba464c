/** P26: CPU time per message across all gateway processes. More stable than throughput on a shared machine. */
import type { Gateway } from '../../support/gateway/run-gateway.ts';
import { benchGateway, importFile, PARTNER, PASS_THROUGH, protectedBy, SENDER } from './bench-gateway.ts';
import { type BenchRow, figureOf, inTurns, type Round, rowOf } from './bench-row.ts';
import { gpgHome } from './gpg-home.ts';
import { mailAuthority, PKCS12_PASSWORD } from './mail-authority.ts';
import { countingSink, throughput } from './mail-load.ts';
import { postfixPeer } from './peer-postfix.ts';
import { costOf, treeTime } from './processor-time.ts';

const ROUNDS = 3;
const MAILS = 1000;
const WARM_UP_MAILS = 1500;

/** Runs one round, including the indexing and counting of the traces that follows shortly afterwards. */
async function perMail(what: string, gateway: Gateway, send: () => Promise<number>): Promise<number> {
  return costOf(what, gateway, MAILS, async () => {
    await send();
    await takeTraces(gateway);
  });
}

async function takeTraces({ admin }: Gateway): Promise<void> {
  await admin.query('mails.list', { limit: 1 });
  await admin.query('mails.flow', {});
}

async function perMailOf(pid: number, send: () => Promise<number>): Promise<number> {
  const before = treeTime(pid);
  await send();
  return (treeTime(pid) - before) / MAILS;
}

export async function bench(): Promise<BenchRow[]> {
  const rows: BenchRow[] = [];
  const sink = await countingSink();
  const home = gpgHome();
  const ca = mailAuthority();
  const postfix = await postfixPeer(sink.port);
  const load = { sink, from: SENDER, to: PARTNER, keepConnections: true };
  const sending =
    (port: number, mails = MAILS) =>
    () =>
      throughput({ ...load, port, mails });
  try {
    await sending(postfix.port)();
    for (const [what, rules] of [
      ['passed on as it is', PASS_THROUGH],
      ['S/MIME, RSA-2048', protectedBy('smime')],
      ['OpenPGP', protectedBy('openpgp')],
    ] as const) {
      const gateway = await benchGateway(sink.port, rules);
      try {
        if (what === 'OpenPGP') await importFile(gateway, home.publicKey);
        if (what === 'S/MIME, RSA-2048') {
          ca.person('alice', SENDER, 2048);
          ca.person('bob', PARTNER, 2048);
          await importFile(gateway, ca.at('ca.pem'));
          await importFile(gateway, ca.at('alice.p12'), PKCS12_PASSWORD);
          await importFile(gateway, ca.at('bob.pem'));
        }
        await sending(gateway.insidePort, WARM_UP_MAILS)();
        await takeTraces(gateway);
        const rounds = await inTurns(ROUNDS, [
          () => perMail(what, gateway, sending(gateway.insidePort)),
          ...(rules === PASS_THROUGH ? [() => perMailOf(postfix.pid, sending(postfix.port))] : []),
        ]);
        const pairs = rounds.map(([product, anchor]) => ({ product, anchor }) as Round);
        rows.push(
          figureOf(
            'P26',
            `processor time of a mail: ${what}`,
            'ms',
            pairs.map(({ product }) => product),
          ),
        );
        if (rules === PASS_THROUGH)
          rows.push(rowOf('P26', 'processor time of passing a mail on, against Postfix', 'ms', pairs));
      } finally {
        await gateway.remove();
      }
    }
    return rows;
  } finally {
    await postfix.stop();
    ca.remove();
    home.remove();
    await sink.stop();
  }
}
