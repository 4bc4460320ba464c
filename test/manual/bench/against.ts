/**
 * Runs P1 to P6 against an earlier commit, alternating the two gateways on this machine, to show whether a change has
 * cost speed. Ratios against other programs cannot show that, because they vary by a fifth between machines.
 */

import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { PROGRAM } from '#test/support/program.ts';
import { benchGateway, importFile, PARTNER, PASS_THROUGH, protectedBy, SENDER } from './bench-gateway.ts';
import { type BenchRow, type Round, rowOf } from './bench-row.ts';
import { gpgHome } from './gpg-home.ts';
import { type MailAuthority, mailAuthority } from './mail-authority.ts';
import { type CountingSink, countingSink, type Load, throughput } from './mail-load.ts';
import { ROUNDS, scaled } from './scale.ts';
import { createSmimeUsers, importSmimeUsers, incomingFile } from './smime-users.ts';

const LONG_ROUNDS = 3 * ROUNDS;
const MAILS = scaled(1000);
const WARM_UP_MAILS = scaled(1500);
const BUILD = `import * as p from './deploy/prepare.mjs'; p.ensureInstalled({ withTools: true }); p.ensureProgramBuilt();`;

interface Measure extends Pick<Load, 'from' | 'to' | 'keepConnections' | 'file'> {
  readonly id: string;
  readonly text: string;
}

interface Setting {
  readonly rules: RuleSet['rules'];
  readonly furnish?: (gateway: Gateway) => Promise<void>;
  readonly measures: readonly Measure[];
}

/** Builds a commit's program with that commit's own build. It runs on the Node.js of its own lockfile. */
function buildCommit(commit: string): { main: string; node: string } {
  const folder = resolve('.build/earlier', commit);
  if (!existsSync(folder)) {
    const archive = execFileSync('git', ['archive', commit], { maxBuffer: 2 ** 30 });
    mkdirSync(folder, { recursive: true });
    execFileSync('tar', ['-x', '-C', folder], { input: archive });
  }
  execFileSync(process.execPath, ['--input-type=module', '-e', BUILD], { cwd: folder, stdio: 'inherit' });
  return {
    main: join(folder, 'dist/main.js'),
    node: join(folder, `node_modules/node-linux-${process.arch}/bin/node`),
  };
}

function settingsOf(ca: MailAuthority, openPgpKey: string): Setting[] {
  const out = { from: SENDER, to: PARTNER };
  const smime = (bits: number) => ({
    text: `S/MIME sign + encrypt, RSA-${bits}`,
    from: `alice${bits}@example.org`,
    to: `bob${bits}@partner.example`,
  });
  const back = { from: smime(2048).to, to: smime(2048).from, file: incomingFile(ca) };
  return [
    {
      rules: PASS_THROUGH,
      measures: [
        { id: 'P1', text: 'pass-through, connections reused', ...out },
        { id: 'P2', text: 'pass-through, a connection per message', ...out, keepConnections: false },
      ],
    },
    {
      rules: protectedBy('smime'),
      furnish: (gateway) => importSmimeUsers(gateway, ca),
      measures: [
        { id: 'P3', ...smime(2048) },
        { id: 'P4', ...smime(3072) },
        { id: 'P6', text: 'S/MIME decrypt + verify + path', ...back },
      ],
    },
    {
      rules: protectedBy('openpgp'),
      furnish: (gateway) => importFile(gateway, openPgpKey),
      measures: [{ id: 'P5', text: 'OpenPGP sign + encrypt', ...out }],
    },
  ];
}

async function roundsOf(
  measure: Measure,
  sink: CountingSink,
  gateways: readonly Gateway[],
): Promise<Round[]> {
  const side = (at: number, mails: number): Promise<number> => {
    const { insidePort, outsidePort } = gateways[at] as Gateway;
    return throughput({ ...measure, port: measure.file ? outsidePort : insidePort, sink, mails });
  };
  for (const at of [0, 1]) await side(at, WARM_UP_MAILS);
  const rounds: Round[] = [];
  for (let i = 0; i < LONG_ROUNDS; i++) {
    // Alternate which side goes first, because the second is slowed while the first is still indexing its traces.
    const first = await side(i % 2, MAILS);
    const second = await side(1 - (i % 2), MAILS);
    rounds.push(i % 2 === 0 ? { product: first, anchor: second } : { product: second, anchor: first });
  }
  return rounds;
}

export async function benchAgainst(name: string): Promise<BenchRow[]> {
  const asked = ['rev-parse', '--short', '--verify', '--end-of-options', `${name}^{commit}`];
  const commit = execFileSync('git', asked, { encoding: 'utf8' }).trim();
  const earlier = buildCommit(commit);
  await using sink = await countingSink();
  using home = gpgHome();
  using ca = mailAuthority();
  createSmimeUsers(ca);
  const rows: BenchRow[] = [];
  for (const { rules, furnish, measures } of settingsOf(ca, home.publicKey)) {
    await using product = await benchGateway(sink.port, rules, {}, PROGRAM);
    await using anchor = await benchGateway(sink.port, rules, {}, earlier.main, earlier.node);
    for (const gateway of [product, anchor]) await furnish?.(gateway);
    for (const measure of measures) {
      const rounds = await roundsOf(measure, sink, [product, anchor]);
      rows.push(rowOf(measure.id, `${measure.text}, against commit ${commit}`, 'messages/s', rounds));
    }
  }
  return rows;
}
