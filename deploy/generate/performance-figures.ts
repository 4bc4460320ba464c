/** Copies figures from the benchmark scorecard into the marked parts of a page of the manual, so that the two cannot disagree. */
import { readFileSync } from 'node:fs';

const SCORECARD = 'docs/development/benchmarks.md';
const GENERATED = /(<!-- generated: (\w+) -->\n)[\s\S]*?(<!-- end -->)/g;

interface Result {
  readonly title: string;
  /** The cells that precede the figure in the scorecard. */
  readonly row: string;
  /** Its name in `npm run bench`. */
  readonly benchmark: string;
  /** What the scorecard's next cell measures, if the page shows it. */
  readonly baseline?: string;
  /** For a cell that has none. */
  readonly unit?: string;
}

const PDF_ROW = 'PDF of 10 KB through the gateway, against `qpdf --encrypt`';

const BASELINE = 'Postfix + OpenDKIM + `openssl cms`';
const BASELINE_NAME = 'Postfix with OpenDKIM and `openssl cms`';
const SINGLE_GATEWAY_ROW = `production, the mix: one gateway, against ${BASELINE}`;
const PAIR_ROW = `production, the mix: a pair, against ${BASELINE}`;
const SMALL_MESSAGES_ROW = `production, 20 KB: one gateway, against ${BASELINE}`;
const PEAK_MEMORY_ROW = 'production, the mix: peak PSS of all processes';
const PHOTO_ROW = 'production, a photo of 3 megapixels: CPU time per message';
const IDLE_MEMORY_ROW = 'idle, PSS of all processes';
const relayRow = (size: string): string => `relay with STARTTLS, ${size}, against Postfix`;

const TABLES: Readonly<Record<string, readonly Result[]>> = {
  production: [
    {
      title: 'S/MIME, mixed sizes',
      row: SINGLE_GATEWAY_ROW,
      benchmark: 'production',
      baseline: BASELINE_NAME,
    },
    { title: 'The same through a pair of gateways', row: PAIR_ROW, benchmark: 'production' },
    { title: 'S/MIME, 20 KB', row: SMALL_MESSAGES_ROW, benchmark: 'production', baseline: BASELINE_NAME },
    {
      title: 'CPU time per message, mixed sizes',
      row: `production, the mix: CPU time per message, against ${BASELINE}`,
      benchmark: 'production',
      baseline: BASELINE_NAME,
    },
    { title: 'CPU time for a message with a photo, with OCR', row: PHOTO_ROW, benchmark: 'production' },
    { title: 'Peak memory, mixed sizes', row: PEAK_MEMORY_ROW, benchmark: 'production' },
    {
      title: 'Memory when idle, with built-in webmail',
      row: 'idle with webmail, PSS of all processes',
      benchmark: 'memory',
    },
    ...['20 KB', '1 MB'].map((size) => ({
      title: `Relay unchanged with STARTTLS only, ${size}`,
      row: relayRow(size),
      benchmark: 'tls-relay',
      baseline: 'Postfix',
    })),
  ],
  defaults: [
    {
      title: 'S/MIME, sign and encrypt (RSA-3072)',
      row: 'S/MIME sign + encrypt, RSA-3072, against Postfix + `openssl cms`',
      benchmark: 'smime',
      baseline: 'Postfix with `openssl cms`',
    },
    {
      title: 'OpenPGP, sign and encrypt (Curve25519)',
      row: 'OpenPGP sign + encrypt, against Postfix + `gpg`',
      benchmark: 'openpgp',
      baseline: 'Postfix with `gpg`',
    },
    { title: 'PDF mail, a short letter with an attachment', row: PDF_ROW, benchmark: 'pdf' },
    {
      title: 'Relay unchanged',
      row: 'pass-through, connections reused, against Postfix',
      benchmark: 'pass-through',
      baseline: 'Postfix',
    },
    {
      title: 'Delivery time of S/MIME at 100 messages/s, 99th percentile',
      row: 'p99 of delivery, S/MIME at 100 messages/s (RSA-3072)',
      benchmark: 'latency',
    },
    {
      title: 'CPU time for a PDF with 10 KB of text',
      row: 'PDF, outgoing | messages/s',
      benchmark: 'cpu',
      unit: 'ms',
    },
  ],
  rsa2048: [
    {
      title: 'Sign and encrypt, 10 KB',
      row: 'S/MIME sign + encrypt, RSA-2048, against Postfix + `openssl cms`',
      benchmark: 'smime',
      baseline: 'Postfix with `openssl cms`',
    },
    {
      title: 'Decrypt and verify, 10 KB',
      row: 'S/MIME decrypt + verify + path with a cached CRL, RSA-2048, against sign + encrypt',
      benchmark: 'smime',
    },
    {
      title: 'Sign and encrypt, 1 MB',
      row: '1 MB: S/MIME sign + encrypt, against Postfix + `openssl cms`',
      benchmark: 'large',
      baseline: 'Postfix with `openssl cms`',
    },
    { title: 'Sign and encrypt, mixed sizes', row: 'mix | S/MIME, outgoing', benchmark: 'large' },
  ],
  cluster: [
    {
      title: 'Relay with a copy on a second gateway',
      row: 'throughput, a second copy before 250, against a single gateway',
      benchmark: 'replicated-spool',
      baseline: 'A single gateway',
    },
    {
      title: "From a crash until another gateway has delivered that gateway's messages",
      row: 'kill to delivery of the last accepted message, lease 15 s',
      benchmark: 'takeover',
    },
  ],
  operation: [
    {
      title: 'Memory of an idle gateway without webmail, just after starting',
      row: IDLE_MEMORY_ROW,
      benchmark: 'memory',
    },
    {
      title: 'Search in 1,000,000 message traces, 95th percentile',
      row: 'search in 1,000,000 message traces, p95',
      benchmark: 'traces',
    },
    {
      title: 'First synchronisation of 20,000 LDAP users',
      row: 'directory of 20,000 users, first sync',
      benchmark: 'directory',
    },
    {
      title: 'Reissue of two certificates per user, with new RSA-3072 keys',
      row: 'reissuing certificates, new RSA 3072 keys',
      benchmark: 'reissue',
    },
    {
      title: 'The same with the existing keys',
      row: 'reissuing certificates, RSA 3072 keys kept',
      benchmark: 'reissue',
    },
  ],
};

/** The cells after the given ones. A cell with both a rate and a CPU time is reduced to the rate. */
function figuresAfter(scorecard: string, row: string): string[] {
  const [, rest, ...others] = scorecard.replace(/ +/g, ' ').split(`| ${row} | `);
  if (rest === undefined || others.length > 0) throw new Error(`${SCORECARD} needs exactly one row "${row}"`);
  return rest.split(' | ', 3).map((cell) => cell.replace(/\/s, .*/, ' messages/s'));
}

function formatTable(scorecard: string, results: readonly Result[]): string {
  const hasBaselines = results.some(({ baseline }) => baseline !== undefined);
  const head = ['Result', 'Sealgate', ...(hasBaselines ? ['For comparison'] : []), 'Benchmark'];
  const rows = results.map(({ title, row, benchmark, baseline, unit }) => {
    const [figure, other] = figuresAfter(scorecard, row);
    const comparison = baseline === undefined ? '' : `${baseline}: ${other}`;
    return [
      title,
      unit ? `${figure} ${unit}` : figure,
      ...(hasBaselines ? [comparison] : []),
      `\`${benchmark}\``,
    ];
  });
  return [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

/** To two significant digits, so that nothing is overstated. */
function roundDown(value: number): number {
  const [mantissa, exponent] = value.toExponential(5).split('e');
  return Number(`${mantissa!.slice(0, 3)}e${exponent}`);
}

/** The range in a cell such as `41.2 messages/s (38.0–44.9)`, or else its figure. */
function formatRange(cell: string): string {
  const figures = /\((.+)–(.+)\)/.exec(cell)?.slice(1) ?? [cell, cell];
  const [low, high] = figures.map((figure) => roundDown(Number.parseFloat(figure)));
  return low === high ? String(low) : `${low} to ${high}`;
}

function formatRate(scorecard: string, row: string, baseline?: string): string {
  const [rate, , ratio] = figuresAfter(scorecard, row);
  const comparison = baseline === undefined ? '' : `, ${formatRange(ratio!)} times the rate of ${baseline}`;
  return `${formatRange(rate!)} messages a second${comparison}`;
}

function formatHeadline(scorecard: string): string {
  const [idle] = figuresAfter(scorecard, IDLE_MEMORY_ROW);
  const [loaded] = figuresAfter(scorecard, PEAK_MEMORY_ROW);
  return [
    '| Measure | Result |',
    '|---|---|',
    `| S/MIME, 20 KB to 20 MB | ${formatRate(scorecard, SINGLE_GATEWAY_ROW, BASELINE_NAME)} |`,
    `| The same through a pair, on the same two cores | ${formatRate(scorecard, PAIR_ROW)} |`,
    `| S/MIME, 20 KB | ${formatRate(scorecard, SMALL_MESSAGES_ROW, 'that Postfix setup')} |`,
    `| Relay with STARTTLS only, 20 KB | ${formatRate(scorecard, relayRow('20 KB'), 'Postfix')} |`,
    `| Relay with STARTTLS only, 1 MB | ${formatRate(scorecard, relayRow('1 MB'), 'Postfix')} |`,
    `| Memory | ${idle} when idle, without webmail, and ${loaded} under full load |`,
  ].join('\n');
}

function formatPart(scorecard: string, name: string): string {
  if (name === 'headline') return formatHeadline(scorecard);
  const results = TABLES[name];
  if (results !== undefined) return formatTable(scorecard, results);
  if (name === 'rates')
    return [
      `- S/MIME, 20 KB: ${formatRate(scorecard, SMALL_MESSAGES_ROW)}`,
      `- S/MIME, 0.5 MB on average: ${formatRate(scorecard, SINGLE_GATEWAY_ROW)}`,
      `- A photo, with OCR: ${figuresAfter(scorecard, PHOTO_ROW)[0]} of CPU time`,
    ].join('\n');
  const run = /^(Measured on .*) at commit \w+(, on .*)$/m.exec(scorecard);
  if (name === 'run' && run !== null) return `${run[1]}${run[2]}`;
  throw new Error(`${SCORECARD} has no figures for the part "${name}"`);
}

/** The page, with its text unchanged and its marked parts rewritten. */
export function insertFigures(page: string): string {
  const scorecard = readFileSync(SCORECARD, 'utf8');
  return readFileSync(page, 'utf8').replace(
    GENERATED,
    (_, begin: string, name: string, end: string) => `${begin}\n${formatPart(scorecard, name)}\n\n${end}`,
  );
}
