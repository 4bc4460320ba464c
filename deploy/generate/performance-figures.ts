/** Copies figures from the benchmarks' data file into the marked parts of a page of the manual. */
import { readFileSync } from 'node:fs';
import { parseResults, RESULTS_FILE, type StoredResult } from './benchmark-results.ts';
import { replaceBlocks } from './generated-blocks.ts';

interface Figure {
  readonly title: string;
  /** Identifies its row in the data file. */
  readonly measure: string;
  /** The name of the row's baseline, if the page shows it. */
  readonly baseline?: string;
}

type FindResult = (measure: string) => StoredResult;

const BASELINE = 'Postfix + OpenDKIM + `openssl cms`';
const BASELINE_NAME = 'Postfix with OpenDKIM and `openssl cms`';
const SINGLE_GATEWAY = `production, the mix: one gateway, against ${BASELINE}`;
const SMALL_MESSAGES = `production, 20 KB: one gateway, against ${BASELINE}`;
const PEAK_MEMORY = 'production, the mix: peak PSS of all processes';

const TABLES: Readonly<Record<string, readonly Figure[]>> = {
  production: [
    {
      title: 'S/MIME, mixed sizes',
      measure: SINGLE_GATEWAY,
      baseline: BASELINE_NAME,
    },
    {
      title: 'The same through a pair of gateways',
      measure: `production, the mix: a pair, against ${BASELINE}`,
    },
    { title: 'S/MIME, 20 KB', measure: SMALL_MESSAGES, baseline: BASELINE_NAME },
    {
      title: 'CPU time per message, mixed sizes',
      measure: `production, the mix: CPU time per message, against ${BASELINE}`,
      baseline: BASELINE_NAME,
    },
    {
      title: 'CPU time for a message with a photo, with OCR',
      measure: 'production, a photo of 3 megapixels: CPU time per message',
    },
    ...['20 KB', '1 MB'].map((size) => ({
      title: `Relay unchanged with STARTTLS only, ${size}`,
      measure: `relay with STARTTLS, ${size}, against Postfix`,
      baseline: 'Postfix',
    })),
  ],
  defaults: [
    {
      title: 'S/MIME, sign and encrypt (RSA-3072)',
      measure: 'S/MIME sign + encrypt, RSA-3072, against Postfix + `openssl cms`',
      baseline: 'Postfix with `openssl cms`',
    },
    {
      title: 'OpenPGP, sign and encrypt (Curve25519)',
      measure: 'OpenPGP sign + encrypt, against Postfix + `gpg`',
      baseline: 'Postfix with `gpg`',
    },
    {
      title: 'PDF mail, a short letter with an attachment',
      measure: 'PDF of 10 KB through the gateway, against `qpdf --encrypt`',
    },
    {
      title: 'Relay unchanged',
      measure: 'pass-through, connections reused, against Postfix',
      baseline: 'Postfix',
    },
    {
      title: 'Delivery time of S/MIME at 100 messages/s, 99th percentile',
      measure: 'p99 of delivery, S/MIME at 100 messages/s (RSA-3072)',
    },
    {
      title: 'CPU time for a PDF with 10 KB of text',
      measure: 'PDF, outgoing: CPU time per message, all processes',
    },
  ],
  rsa2048: [
    {
      title: 'Sign and encrypt, 10 KB',
      measure: 'S/MIME sign + encrypt, RSA-2048, against Postfix + `openssl cms`',
      baseline: 'Postfix with `openssl cms`',
    },
    {
      title: 'Decrypt and verify, 10 KB',
      measure: 'S/MIME decrypt + verify + path with a cached CRL, RSA-2048, against sign + encrypt',
    },
    {
      title: 'Sign and encrypt, 1 MB',
      measure: '1 MB: S/MIME sign + encrypt, against Postfix + `openssl cms`',
      baseline: 'Postfix with `openssl cms`',
    },
    { title: 'Sign and encrypt, mixed sizes', measure: 'mix, S/MIME, outgoing: rate, against the filter' },
  ],
  cluster: [
    {
      title: 'Relay with a copy on a second gateway',
      measure: 'throughput, a second copy before 250, against a single gateway',
      baseline: 'A single gateway',
    },
    {
      title: "From a crash until another gateway has delivered that gateway's messages",
      measure: 'kill to delivery of the last accepted message, lease 15 s',
    },
  ],
  operation: [
    { title: 'Peak memory under full load, with production settings', measure: PEAK_MEMORY },
    {
      title: 'Memory of an idle gateway with built-in webmail',
      measure: 'idle with webmail, PSS of all processes',
    },
    {
      title: 'The same without webmail',
      measure: 'idle, PSS of all processes',
    },
    {
      title: 'Search in 1,000,000 message traces, 95th percentile',
      measure: 'search in 1,000,000 message traces, p95',
    },
    {
      title: 'First synchronisation of 20,000 LDAP users',
      measure: 'directory of 20,000 users, first sync',
    },
    {
      title: 'Reissue of two certificates per user, with new RSA-3072 keys',
      measure: 'reissuing certificates, new RSA 3072 keys',
    },
    {
      title: 'The same with the existing keys',
      measure: 'reissuing certificates, RSA 3072 keys kept',
    },
    {
      title: 'Erasure of a user from a log of 20,000 events',
      measure: 'log of 20,000 events, erasure: duration',
    },
    { title: 'Compliance report on 1,000,000 messages', measure: '1,000,000 messages, compliance: duration' },
    {
      title: 'Incident report that lists all of them',
      measure: '1,000,000 messages, a rule that affects all: duration',
    },
    {
      title: 'Additional memory for that report',
      measure: '1,000,000 messages, a rule that affects all: more memory',
    },
  ],
};

/** To two significant digits. It shifts the decimal point in the text, because 1.1 * 100 is more than 110 in floating point. */
function roundWith(round: (value: number) => number, value: number): number {
  const [mantissa, exponent] = value.toExponential().split('e');
  return Number(`${round(Number(`${mantissa}e1`))}e${Number(exponent) - 1}`);
}

/** Rounded outwards, so that the range contains every measurement, and therefore the median. */
export function formatRange(min: number, max: number): string {
  const low = roundWith(Math.floor, min);
  const high = roundWith(Math.ceil, max);
  return low === high ? String(low) : `${low} to ${high}`;
}

const formatValueRange = ({ value, min, max }: StoredResult): string =>
  formatRange(Number(min || value), Number(max || value));

const formatRatioRange = ({ ratio, ratioMin, ratioMax }: StoredResult): string =>
  formatRange(Number(ratioMin || ratio), Number(ratioMax || ratio));

const formatValue = (result: StoredResult): string =>
  `${result.value} ${result.unit}${result.min === '' ? '' : ` (${formatValueRange(result)})`}`;

/** The median is not rounded, so that the README gives the same value as the tables. */
const formatRate = (result: StoredResult): string =>
  `${result.value} S/MIME messages a second (${formatValueRange(result)})`;

function formatTable(find: FindResult, figures: readonly Figure[]): string {
  const hasBaselines = figures.some(({ baseline }) => baseline !== undefined);
  const head = ['Result', 'Sealgate', ...(hasBaselines ? ['For comparison'] : []), 'Benchmark'];
  const rows = figures.map(({ title, measure, baseline }) => {
    const result = find(measure);
    const comparison = baseline === undefined ? '' : `${baseline}: ${result.baseline} ${result.unit}`;
    return [title, formatValue(result), ...(hasBaselines ? [comparison] : []), `\`${result.benchmark}\``];
  });
  return [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

/** The run that most of the results come from, and then the exceptions. */
function formatRuns(results: readonly StoredResult[]): string {
  const runs = Map.groupBy(results, ({ date, machine }) => `on ${date}, on ${machine}`);
  return [...runs]
    .sort(([, a], [, b]) => b.length - a.length)
    .map(([run, rows], index) => {
      const names = new Set(rows.map(({ benchmark }) => `\`${benchmark}\``));
      return index === 0
        ? `Measured ${run}.`
        : `The results of ${[...names].join(', ')} were measured ${run}.`;
    })
    .join('\n');
}

function formatBlocks(find: FindResult): Record<string, string> {
  const mixed = find(SINGLE_GATEWAY);
  const memory = `A gateway's own processes use up to ${formatValue(find(PEAK_MEMORY))} of memory under full load.`;
  const headline = [
    `- A gateway signs and encrypts ${formatRate(mixed)} in a mix of sizes that averages 0.5 MB.`,
    `  That is ${mixed.ratio} times (${formatRatioRange(mixed)}) the rate of ${BASELINE_NAME}.`,
    `- With messages of 20 KB, it signs and encrypts ${formatRate(find(SMALL_MESSAGES))}.`,
    `- ${memory} [Sizing](docs/operations/sizing.md) says what machine to buy.`,
  ].join('\n');
  const tables = Object.entries(TABLES).map(([name, figures]) => [name, formatTable(find, figures)]);
  const published = Object.values(TABLES).flatMap((figures) => figures.map(({ measure }) => find(measure)));
  return { ...Object.fromEntries(tables), headline, memory, run: formatRuns(published) };
}

/** The page, with its text unchanged and its marked parts rewritten. */
export function insertFigures(page: string): string {
  const results = parseResults(readFileSync(RESULTS_FILE, 'utf8'));
  const find: FindResult = (measure) => {
    const [result, ...others] = results.filter((row) => row.measure === measure);
    if (result === undefined || others.length > 0)
      throw new Error(`${RESULTS_FILE} needs exactly one row "${measure}"`);
    return result;
  };
  return replaceBlocks(readFileSync(page, 'utf8'), formatBlocks(find));
}
