/**
 * The kinds of mail that are measured, and one gateway that carries them all. PDF has no incoming kind: replies to a
 * PDF are written in the portal, and do not arrive by SMTP.
 */
import assert from 'node:assert/strict';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { CapturedMail } from '#test/support/gateway/mail-catcher.ts';
import { extractPdf, extractPdfPassword, pdfPartner } from '#test/support/gateway/pdf-partner.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { benchGateway, importFile, PARTNER, PASS_THROUGH, protectedBy, SENDER } from './bench-gateway.ts';
import { type GpgHome, gpgHome } from './gpg-home.ts';
import { type MailAuthority, mailAuthority } from './mail-authority.ts';
import {
  base64Lines,
  buildMessage,
  entityWith,
  MB,
  randomAttachment,
  TEXT_ONLY_BYTES,
  textEntity,
} from './sample-messages.ts';
import { listedIn } from './scale.ts';
import { createSmimeUsers, importSmimeUsers, smimePair } from './smime-users.ts';
import { type Load, sendLoad, type TimedSink, timedSink } from './timed-load.ts';

const PLAIN_RECIPIENT = 'carol@partner.example';
const PDF_RECIPIENT = 'patient@partner.example';
const NOTICE_MS = 60_000;

export interface Kind {
  readonly name: string;
  readonly title: string;
  readonly from: string;
  readonly to: string;
  /** Matches the start of what the gateway delivers. */
  readonly arrivesAs: RegExp;
  /** The shell command with which a Postfix filter does the same work. */
  readonly filter?: string;
  /** What the external sender does to the content. */
  protect?(entity: string): string;
  /** What the external recipient does, with another program. Fails unless the signature is valid. */
  open?(message: Buffer): string;
}

const isIncoming = ({ name }: Kind): boolean => name.endsWith('-in');

const toCapturedMail = (raw: Buffer): CapturedMail => ({ raw, text: raw.toString('latin1') }) as CapturedMail;

function attachmentInPdf(message: Buffer, password: string): string {
  const reader = pdfPartner();
  const pdf = extractPdf(toCapturedMail(message));
  try {
    assert.ok(!reader.canOpen(pdf, ''), 'the PDF has no password');
    return base64Lines(reader.attachment(pdf, password, 1));
  } finally {
    reader.remove();
  }
}

function buildKinds(ca: MailAuthority, home: GpgHome, pdfPassword: string): Kind[] {
  const smime = smimePair(ca, 2048);
  const plain = /^Content-Type: (multipart\/mixed|text\/plain)/m;
  const verified = /^X-Sealgate-Status: .*?status=decrypted-verified;/ms;
  return [
    { name: 'pass-out', title: 'passed on, outgoing', from: SENDER, to: PLAIN_RECIPIENT, arrivesAs: plain },
    { name: 'pass-in', title: 'passed on, incoming', from: PLAIN_RECIPIENT, to: SENDER, arrivesAs: plain },
    {
      name: 'smime-out',
      title: 'S/MIME, outgoing',
      from: smime.user,
      to: smime.partner,
      arrivesAs: /smime-type=enveloped-data/,
      filter: smime.encryptFilter,
      open: smime.open,
    },
    {
      name: 'smime-in',
      title: 'S/MIME, incoming',
      from: smime.partner,
      to: smime.user,
      arrivesAs: verified,
      filter: smime.decryptFilter,
      protect: smime.toUser,
    },
    {
      name: 'openpgp-out',
      title: 'OpenPGP, outgoing',
      from: SENDER,
      to: PARTNER,
      arrivesAs: /BEGIN PGP MESSAGE/,
      filter: home.encryptFilter,
      open: home.open,
    },
    {
      name: 'openpgp-in',
      title: 'OpenPGP, incoming',
      from: PARTNER,
      to: SENDER,
      arrivesAs: verified,
      filter: home.decryptFilter,
      protect: home.toSender,
    },
    {
      name: 'pdf-out',
      title: 'PDF, outgoing',
      from: SENDER,
      to: PDF_RECIPIENT,
      arrivesAs: /^Content-Type: multipart\/mixed; boundary=(?!"part")/m,
      filter:
        "printf 'Content-Type: application/pdf\\nContent-Transfer-Encoding: base64\\n\\n'; " +
        `qpdf --empty --add-attachment in.$$ -- --compress-streams=n --encrypt ${pdfPassword} owner 256 -- - | base64`,
      open: (message) => attachmentInPdf(message, pdfPassword),
    },
  ];
}

/** The recipient selects the protection. */
function rulesFor(smimePartner: string): RuleSet['rules'] {
  const ruleFor = (recipient: string, method: 'smime' | 'openpgp' | 'pdf') => ({
    ...protectedBy(method)[0]!,
    name: method,
    when: { recipient },
  });
  const outgoing = [
    ruleFor(smimePartner, 'smime'),
    ruleFor(PARTNER, 'openpgp'),
    ruleFor(PDF_RECIPIENT, 'pdf'),
  ];
  return [...outgoing, protectedBy('smime')[1]!, ...PASS_THROUGH];
}

/** The first PDF generates the recipient's password, which its sender is told. */
async function firstPdf(gateway: Gateway, sink: TimedSink): Promise<string> {
  const mail = buildMessage(SENDER, [PDF_RECIPIENT], textEntity(100));
  await submit(gateway.insidePort, { from: SENDER, to: [PDF_RECIPIENT], mail });
  await until(() => sink.arrivals.length === 2, NOTICE_MS, gateway.output);
  return extractPdfPassword(toCapturedMail(sink.latest(SENDER)!), PDF_RECIPIENT);
}

export interface TrafficTestbed extends AsyncDisposable {
  readonly gateway: Gateway;
  readonly sink: TimedSink;
  readonly kinds: readonly Kind[];
  /** Messages of these sizes for the gateway. */
  loadOf(kind: Kind, sizes: readonly number[]): Load;
  /** Sends a message of 1 MB to the gateway or to `port`, and fails unless its attachment arrives as the kind demands. */
  check(kind: Kind, port?: number): Promise<void>;
}

/** `names` selects the kinds, unless BENCH_KINDS does. The default is all. */
export async function startTrafficTestbed(names?: readonly string[]): Promise<TrafficTestbed> {
  await using cleanup = new AsyncDisposableStack();
  const ca = cleanup.use(mailAuthority());
  const home = cleanup.use(gpgHome());
  const sink = cleanup.use(await timedSink());
  createSmimeUsers(ca, [2048]);
  const gateway = cleanup.use(await benchGateway(sink.port, rulesFor(smimePair(ca, 2048).partner)));
  await importSmimeUsers(gateway, ca, [2048]);
  for (const file of [home.publicKey, home.sendersKey()]) await importFile(gateway, file);
  const kinds = buildKinds(ca, home, await firstPdf(gateway, sink));
  const selected = listedIn('BENCH_KINDS', names ?? kinds.map(({ name }) => name));

  const buildWireMessage = (kind: Kind, entity: string): Buffer =>
    buildMessage(kind.from, [kind.to], kind.protect?.(entity) ?? entity);
  const loadWith = (kind: Kind, messages: Buffer[]): Load => ({
    from: kind.from,
    to: [kind.to],
    messages,
    arrivesAs: kind.arrivesAs,
    port: isIncoming(kind) ? gateway.outsidePort : gateway.insidePort,
  });
  const cache = new Map<string, Buffer>();
  function messageFor(kind: Kind, size: number): Buffer {
    const key = `${kind.from} ${kind.to} ${kind.protect ? 'protected' : 'plain'} ${size}`;
    if (!cache.has(key))
      cache.set(
        key,
        buildWireMessage(
          kind,
          size > TEXT_ONLY_BYTES ? entityWith(randomAttachment(size)) : textEntity(size),
        ),
      );
    return cache.get(key)!;
  }
  const resources = cleanup.move();
  return {
    gateway,
    sink,
    kinds: kinds.filter(({ name }) => selected.includes(name)),
    [Symbol.asyncDispose]: () => resources.disposeAsync(),
    loadOf: (kind, sizes) =>
      loadWith(
        kind,
        sizes.map((size) => messageFor(kind, size)),
      ),
    async check(kind, port) {
      const attachment = randomAttachment(MB);
      const load = loadWith(kind, [buildWireMessage(kind, entityWith(attachment))]);
      await sendLoad(sink, port === undefined ? load : { ...load, port, arrivesAs: /^/ });
      const arrived = sink.latest(kind.to)!;
      const lines = base64Lines(attachment);
      if (kind.open) assert.ok(!arrived.includes(lines.slice(0, 76)), `${kind.title}: not encrypted`);
      const opened = kind.open?.(arrived) ?? arrived.toString('latin1');
      // The PDF filter attaches the whole message rather than its attachment.
      const isFiltered = port !== undefined && kind.name === 'pdf-out';
      const content = isFiltered ? Buffer.from(opened, 'base64').toString('latin1') : opened;
      const stripSpaces = (text: string): string => text.replace(/\s/g, '');
      assert.ok(
        stripSpaces(content).includes(stripSpaces(lines)),
        `${kind.title}: the attachment is damaged`,
      );
    },
  };
}
