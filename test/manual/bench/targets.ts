/** The required value (`must`) and the goal (`aim`) of each figure. */
import type { BenchRow } from './bench-row.ts';

export interface Target {
  readonly id: string;
  /** A substring of the row's measure, for IDs that have several rows. */
  readonly measure: string;
  /** Null if there is no such limit. */
  readonly must: number | null;
  readonly aim: number | null;
  /** Whether a higher or a lower `ratio` is better. */
  readonly better: 'more' | 'less';
}

const atLeast = (id: string, measure: string, must: number | null, aim: number | null): Target => ({
  id,
  measure,
  must,
  aim,
  better: 'more',
});
const atMost = (id: string, measure: string, must: number | null, aim: number | null): Target => ({
  id,
  measure,
  must,
  aim,
  better: 'less',
});

const TARGETS: readonly Target[] = [
  // Pass-through with persistent connections; with one connection per message.
  atLeast('P1', 'Haraka', 0.8, 1.5),
  atLeast('P1', 'Postfix', 1, 1.5),
  atLeast('P2', 'Haraka', 1, 1.5),
  atLeast('P2', 'Postfix', 1, 1.5),
  // S/MIME sign + encrypt, RSA-2048; RSA-3072; OpenPGP; S/MIME decrypt + verify.
  atLeast('P3', 'SoftHSM', 0.5, 0.8),
  atLeast('P3', '', 6, 15),
  atLeast('P4', '', 6, 12),
  atLeast('P5', '', 6, 15),
  atLeast('P6', '', 0.8, 1),
  // CPU time per message in all processes, against relaying by Postfix.
  atMost('P26', 'passed on', 1, 0.7),
  atMost('P26', 'S/MIME', 1.6, 1.2),
  atMost('P26', 'OpenPGP', 1.4, 1.1),
  // CMS in one thread; in two; PDF.
  atLeast('P7', 'RSA-2048', 0.7, 0.8),
  atLeast('P7', 'RSA-3072', 0.82, 0.92),
  atLeast('P8', '', 1.7, 1.9),
  atLeast('P9', '', 3, 6),
  // HSM signatures.
  atLeast('P10', 'signatures', 0.7, 0.9),
  atMost('P10', 'event loop', 20, null),
  // Time to 250 and to delivery under load; time to 250 at a low rate.
  atMost('P11', 'ack', 15, 8),
  atMost('P11', 'against Postfix', null, 1),
  atMost('P11', 'delivery, pass-through', 40, 15),
  atMost('P11', 'delivery, S/MIME', 50, 20),
  atMost('P12', '', 1.2, 0.8),
  // A slow disk.
  atLeast('P19', '', 300, 600),
  // Memory for large messages; when idle.
  atMost('P13', 'above idle', 150, 64),
  atMost('P13', '100 MB', 1.1, null),
  atMost('P14', 'with webmail', null, null),
  atMost('P14', '', 250, 200),
  // Replay of the log.
  atMost('P15', 'replay', 2, 1.2),
  atMost('P15', 'snapshot', 1, null),
  // Commit latency; commits per second; leader killed.
  atMost('P16', 'p50', 2, 1.5),
  atMost('P16', 'p99', 3, 1.5),
  atLeast('P17', '', 0.5, 2),
  atMost('P18', '', 1.5, 1.1),
  // A second copy before 250.
  atLeast('P20', 'throughput', 0.5, 0.8),
  atMost('P20', 'p50', 3, 1.5),
  // Rule evaluation.
  atMost('P22', '', 5, 1),
  // Scaling exponents: cost grows no faster than the work, and not at all with data that is unrelated to the message.
  atMost('P27', 'by recipients', 1.1, 1),
  atMost('P27', 'by megabytes', 1.1, 1),
  atMost('P27', 'by rules', 1.1, 1),
  atMost('P27', 'a search', 0.5, 0.1),
  atMost('P27', '', 0.1, 0.05),
  // External CRLs.
  atMost('P29', 'read', 1, 0.5),
  atMost('P29', 'looked up', 50, 10),
  // Reissuing certificates for 10,000 users: within a morning, ideally an hour; with existing keys, minutes.
  atLeast('P31', ', new', 0.9, 2.8),
  atLeast('P31', 'kept', 10, 50),
  // A file of 20,000 users with 20 groups each. The container's health check waits ten seconds.
  atMost('P32', 'peak of', 300, 200),
  atMost('P32', 'slowest', 2, 0.5),
  atMost('P32', 'duration', 60, 6),
  // 20,000 directory users: the first sync, which licenses each one, and then the hourly one.
  atMost('P32', 'Samba', 300, 60),
  atMost('P32', 'memory', 300, 100),
  atMost('P32', 'first', 60, 12),
  atMost('P32', 'unchanged', 12, 4),
  // An erasure in a log of 20,000 events.
  atMost('P36', 'peak', 1000, 300),
  atMost('P36', 'slowest', 10, 1),
  atMost('P36', '', 120, 12),
  // Content rules, per 10 KB of text; their cost per byte does not grow with the size.
  atMost('P35', 'cost per byte', 1.5, 1),
  atMost('P35', 'hostile', 20, 5),
  atMost('P35', 'table', 3, 1),
  atMost('P35', '', 1, 0.5),
  // A search in a million traces.
  atMost('P23', '', 300, 100),
  // 100,000 queued messages.
  atMost('P21', 'start', 15, 3),
  atMost('P21', 'memory', 300, 50),
  atMost('P21', 'delivery', 2, null),
  atMost('P21', 'list', 300, 100),
  // 100,000 external users.
  atMost('P24', 'start', 10, 2),
  atMost('P24', 'memory', 300, 100),
  atMost('P24', 'lookup', 1, null),
  atMost('P24', 'search', 300, 100),
  // Size and speed of the admin UI and of the pages for external users.
  atMost('P25', 'overview with all assets', 500, 250),
  atMost('P25', 'gzip', 150, 75),
  atMost('P25', 'paint', 1500, 750),
  // Messages per second into the mailboxes of a webmail server, a large mailbox, and retained memory.
  atLeast('P28', 'mailboxes', 50, 150),
  atMost('P28', 'opens', 500, 150),
  atMost('P28', 'memory', 100, 50),
  // Start of a gateway, on two cores.
  atMost('P33', 'CPU', 5, 3),
  atMost('P33', '', 3, 1.5),
  // Messages of 1 MB.
  atLeast('P34', 'passed on', 1, 1.2),
  atLeast('P34', 'openssl', 3.5, 4.5),
  atMost('P34', 'floor', 2, 1.6),
  atMost('P34', '', null, 1.25),
  // Small messages among large ones.
  atMost('P37', '', 100, null),
  // The limit that a single thread sets, whatever the number of cores.
  atLeast('P38', 'per message', null, 1000),
  atLeast('P38', 'per MB', null, 200),
  // A command against a running gateway, in seconds and as a multiple of an empty Node.js process.
  atMost('P40', 'checkout', 0.6, 0.3),
  atMost('P40', 'empty Node.js', 8, 5),
  atMost('P40', '', 0.4, 0.25),
  // STARTTLS, DKIM and content rules: CPU time against the same message without them.
  atMost('P41', 'against none', 1.6, 1.3),
  // A gateway with those settings against Postfix with OpenDKIM and a filter; a pair against a single gateway; figures without a target.
  atLeast('P41', 'the mix: one gateway, against', 2.5, 4),
  atLeast('P41', 'one gateway, against', null, 5),
  atMost('P41', 'peak PSS of all processes', 700, 500),
  atLeast('P41', 'against one gateway', 0.5, 0.8),
  atLeast('P41', '', null, null),
  // The mail add-in's preview, in milliseconds.
  atMost('P42', '', 100, 50),
  // Relaying with STARTTLS.
  atLeast('P43', '', null, 1.2),
  // The recipient check with 100,000 correspondents, in milliseconds per recipient.
  atMost('P44', 'check of', 1, 0.25),
  atMost('P44', '', null, null),
  // Audit reports over a million messages.
  atMost('P45', 'memory', 300, 150),
  atMost('P45', 'delay', 100, 10),
  atMost('P45', 'slowest', 10, 1),
  atMost('P45', 'duration', 900, 300),
  // Takeover of a dead gateway's messages, with 15 s leases.
  atMost('R9', '', 25, 20),
];

export function findTarget(row: BenchRow): Target {
  if (row.isDetail) return atMost(row.id, '', null, null);
  if (row.measure.includes('against commit'))
    return (row.unit === 'messages/s' ? atLeast : atMost)(row.id, '', 1, null); // No loss.
  const found = TARGETS.find((t) => t.id === row.id && row.measure.includes(t.measure));
  if (!found) throw new Error(`no target for ${row.id} ${row.measure}`);
  return found;
}

export function getLevelReached(row: BenchRow, { better, must, aim }: Target): 'aim' | 'must' | 'no' | '' {
  if (must === null && aim === null) return '';
  const meetsLimit = (limit: number | null): boolean =>
    limit !== null && (better === 'more' ? row.ratio >= limit : row.ratio <= limit);
  if (meetsLimit(aim)) return 'aim';
  return meetsLimit(must) ? 'must' : 'no';
}
