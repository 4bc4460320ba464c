/** The gateway under measurement: a complete test gateway with the benchmark's rule set and a given next hop. */

import { readFileSync } from 'node:fs';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { ImportReport } from '#node/admin/features/pki/certificates/certificates-types.ts';
import type { MessageRow } from '#node/history/traces/model/trace-model.ts';
import type { MessagePage } from '#node/history/traces/queries/cluster-traces.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { mailAuthority } from './mail-authority.ts';

const TRACE_MS = 30_000;

export const SENDER = 'alice@example.org';
export const PARTNER = 'bob@partner.example';
/** The port for a gateway that is sent no mail. */
export const NO_NEXT_HOP = 9;

export const PASS_THROUGH: RuleSet['rules'] = [
  { name: 'Everything', when: { always: true }, passes: [{ actions: [{ do: 'nothing' }] }] },
];

export function protectedBy(method: 'smime' | 'openpgp' | 'pdf'): RuleSet['rules'] {
  return [
    {
      name: 'Outgoing',
      when: { direction: 'outgoing' },
      passes: [
        {
          actions: [
            // A PDF is only encrypted, because signing its carrier message would measure S/MIME.
            ...(method === 'pdf' ? [] : [{ do: 'sign' as const, form: 'clear' as const }]),
            { do: 'encrypt', methods: [method], otherwise: 'back-to-sender', headers: 'copied' },
          ],
        },
      ],
    },
    {
      name: 'Incoming',
      when: { direction: 'incoming' },
      passes: [{ actions: [{ do: 'decrypt' }, { do: 'verify', tagSubject: false }] }],
    },
  ];
}

export async function benchGateway(
  nextHopPort: number,
  rules: RuleSet | RuleSet['rules'],
  settings: Record<string, object> = {},
  program?: string,
  node?: string,
): Promise<Gateway & AsyncDisposable> {
  const routes = [{ domain: '*', host: '127.0.0.1', port: nextHopPort, tls: 'none' }];
  const gateway = await runGateway({ send: { routes }, ...settings }, undefined, undefined, program, node);
  try {
    await configureGateway(gateway, rules);
    return { ...gateway, [Symbol.asyncDispose]: gateway.remove };
  } catch (error) {
    await gateway.remove();
    throw error;
  }
}

/** Sets up the benchmark's domain and rules. */
export async function configureGateway(gateway: Gateway, rules: RuleSet | RuleSet['rules']): Promise<void> {
  await gateway.admin.mutate('people.addDomain', { domain: 'example.org', reason: 'bench' });
  await publish(gateway, rules);
}

export async function publish(
  { admin }: Pick<Gateway, 'admin'>,
  rules: RuleSet | RuleSet['rules'],
): Promise<void> {
  const state = await admin.query<{ version: number }>('policy.state');
  const ruleSet: RuleSet = 'rules' in rules ? rules : { version: 1, commands: {}, rules };
  await admin.mutate('policy.saveDraft', { book: ruleSet, version: state.version, reason: 'bench' });
  const draft = await admin.query<{ version: number }>('policy.state');
  await admin.mutate('policy.publish', { version: draft.version, reason: 'bench' });
}

export async function importFile(gateway: Gateway, path: string, password = ''): Promise<void> {
  const report = await gateway.admin.mutate<ImportReport>('certificates.import', {
    fileName: path,
    base64: readFileSync(path).toString('base64'),
    password,
    reason: 'bench',
  });
  const refused = report.entries.find((entry) => entry.outcome === 'refused');
  if (refused) throw new Error(`${path}: ${refused.note}`);
}

/** Gives the gateway an S/MIME certificate for PARTNER, and its CA. */
export async function importPartner(gateway: Gateway): Promise<void> {
  using ca = mailAuthority();
  ca.person('bob', PARTNER, 2048);
  for (const name of ['ca.pem', 'bob.pem']) await importFile(gateway, ca.pathTo(name));
}

/** The trace of the latest message. Traces are written in batches, so a message can arrive before its trace has the decision. */
export async function latestMessage({ admin }: Gateway, recipient?: string): Promise<MessageRow> {
  let row: MessageRow | undefined;
  async function isDecided(): Promise<boolean> {
    [row] = (await admin.query<MessagePage>('mails.list', { limit: 1 })).rows;
    const outcome = row?.outcomes[0];
    if (!outcome?.rule) return false;
    return recipient === undefined || outcome.recipient === recipient;
  }
  await until(isDecided, TRACE_MS, () => `the latest trace is ${JSON.stringify(row)}`);
  return row!;
}

/** A gateway's processes by name. The supervisor is `start`. */
export function listProcesses(gateway: Pick<Gateway, 'process'>): Map<string, number> {
  const parent = gateway.process().pid as number;
  const children = readFileSync(`/proc/${parent}/task/${parent}/children`, 'utf8').trim().split(' ');
  const found = new Map([['start', parent]]);
  for (const child of children) {
    const words = readFileSync(`/proc/${child}/cmdline`, 'utf8').split('\0');
    const main = words.findIndex((word) => /\/main\.[jt]s$/.test(word));
    found.set(words[main + 1] ?? child, Number(child));
  }
  return found;
}
