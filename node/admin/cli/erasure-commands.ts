/** `sealgate people erase …`: what is held about an address, its erasure, and the proof. */
import { readFileSync, writeFileSync } from 'node:fs';
import { CONSEQUENCES, erasedLine, remainsLine } from '#domain/users/erasure/statement.ts';
import { type ProvenErasure, readErasureProof } from '#node/admin/audit/erasure-proof.ts';
import type { ErasurePreview, ErasureRow } from '#node/admin/features/users/erasure/erasure-service.ts';
import { signerLines } from './audit-commands.ts';
import { withLedger } from './audit-history.ts';
import {
  type Command,
  type CommandContext,
  needed,
  outFile,
  table,
  timeText,
  UsageError,
} from './command.ts';

function addressIn({ words: [address] }: CommandContext): string {
  if (!address) throw new UsageError('an address is needed');
  return address;
}

function previewLines({
  address,
  isPossible,
  goes,
  remains,
  follows,
  otherAddresses,
  waiting,
}: ErasurePreview): string[] {
  const listed = (title: string, lines: readonly string[]): string[] =>
    lines.length === 0 ? [] : [title, ...lines.map((line) => `- ${line}`)];
  if (!isPossible) {
    return [
      `Nothing that can be erased is held about ${address}.`,
      ...listed('What there may be:', remains.map(remainsLine)),
    ];
  }
  return [
    ...listed('What goes:', goes.map(erasedLine)),
    ...listed(
      'What follows:',
      follows.map((one) => CONSEQUENCES[one]),
    ),
    ...listed('What remains:', remains.map(remainsLine)),
    ...listed('Other addresses of this person, each to be erased by itself:', otherAddresses),
    ...listed('No answer about waiting mail from:', waiting.silent),
    `Nothing was erased. It cannot be undone: add --confirm ${address} --reason TEXT`,
  ];
}

const erase: Command = {
  usage: 'people erase ADDRESS [--confirm ADDRESS --reason TEXT] [--despite-waiting]',
  does: 'shows what is held about a person or partner; with --confirm it erases it for good, on all gateways',
  options: ['confirm', 'reason'],
  switches: ['despite-waiting'],
  async run(context) {
    const { admin, options, print } = context;
    const address = addressIn(context);
    if (options.confirm === undefined) {
      const preview = await admin.query<ErasurePreview>('erasure.preview', { address });
      print(preview, previewLines(preview));
      return true;
    }
    const request = {
      address,
      confirm: options.confirm,
      despiteWaiting: options['despite-waiting'] === true,
    };
    const done = await admin.change<ErasureRow>('erasure.erase', {
      ...request,
      reason: needed(context, 'reason'),
    });
    print(done, [`erased; the signed statement: sealgate people erasure-proof ${done.address} --out FILE`]);
    return true;
  },
};

const list: Command = {
  usage: 'people erasures',
  does: 'which addresses were erased, when, by whom and why',
  async run({ admin, print }) {
    const rows = await admin.query<ErasureRow[]>('erasure.list');
    const cells = rows.map((row) => [
      row.address,
      row.position ?? 'under way',
      timeText(row.atMs),
      row.actor,
      row.reason,
    ]);
    print(rows, table(['address', 'position', 'at', 'who', 'why'], cells));
    return true;
  },
};

const proof: Command = {
  usage: 'people erasure-proof ADDRESS --out FILE [--position NUMBER]',
  does: 'writes the signed statement of the last erasure: what went, and what remains',
  options: ['out', 'position'],
  async run(context) {
    const out = outFile(context);
    const request = { address: addressIn(context), position: context.options.position ?? null };
    const file = await context.admin.query<{ base64: string }>('erasure.proof', request);
    writeFileSync(out, Buffer.from(file.base64, 'base64'), { mode: 0o600 });
    context.print({ out }, [`written to ${out}; to check it: sealgate audit verify-erasure ${out}`]);
    return true;
  },
};

interface Compared {
  /** Null: the statement stands in that log. */
  readonly problem: string | null;
  readonly lines: readonly string[];
}

const NOT_THERE = 'its event does not stand in this log';

async function againstExport(path: string, { event, clusterId }: ProvenErasure): Promise<Compared> {
  const { verifyExport } = await import('#node/admin/audit/verify-export.ts');
  let isThere = false;
  const report = await verifyExport(path, {
    onEvent({ position, hash, signature }) {
      if (position === event.position)
        isThere = Buffer.compare(hash, event.hash) === 0 && Buffer.compare(signature, event.signature) === 0;
    },
  });
  if (!report.ok)
    return { problem: `the export is damaged or changed: sealgate audit verify ${path}`, lines: [] };
  return {
    problem: isThere && report.clusterId === clusterId ? null : NOT_THERE,
    lines: signerLines(report),
  };
}

function againstGateway(context: CommandContext, { event, clusterId }: ProvenErasure): Promise<Compared> {
  return withLedger(context, async (ledger) => {
    const [there] = await ledger.read(event.position, 1);
    const isSame =
      there !== undefined &&
      Buffer.compare(there.signature, event.signature) === 0 &&
      Buffer.compare(there.hash, event.hash) === 0;
    return {
      problem: isSame && (await ledger.identity()).clusterId === clusterId ? null : NOT_THERE,
      lines: [],
    };
  });
}

const verify: Command = {
  usage: 'audit verify-erasure FILE [--export FILE]',
  does: "checks the statement of an erasure against this gateway's log, or without a gateway against an export; exit code 1 if it is wrong",
  options: ['export'],
  async run(context) {
    const [file] = context.words;
    if (!file) throw new UsageError('a file is needed');
    const read = await readErasureProof(readFileSync(file, 'utf8'));
    const wrong = (problem: string): boolean => {
      context.print({ ok: false, problem }, [`NOT PROVEN: ${problem}`]);
      return false;
    };
    if ('problem' in read) return wrong(read.problem);
    const path = context.options.export;
    const { problem, lines } = await (typeof path === 'string'
      ? againstExport(path, read)
      : againstGateway(context, read));
    if (problem !== null) return wrong(problem);
    const { address, event } = read;
    context.print({ ok: true, address, position: String(event.position), atMs: event.atMs }, [
      `proven: the statement about ${address} of ${timeText(event.atMs)} is event ${event.position} of the log`,
      ...lines,
    ]);
    return true;
  },
};

export const ERASURE_COMMANDS: Readonly<Record<string, Command>> = {
  'people erase': erase,
  'people erasures': list,
  'people erasure-proof': proof,
  'audit verify-erasure': verify,
};
