/** `sealgate certs crl`: the lists of our own authorities as files, to be published where their certificates say. */
import { statSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { ROOT_AUTHORITY_ID } from '#domain/pki/certificates/authority.ts';
import {
  caCertificateUrl,
  latestCrl,
  type OwnAuthority,
  readAuthority,
  readIssuing,
} from '#node/pki/ca/own-authority.ts';
import { CommandFailed } from './admin-client.ts';
import { withLedger } from './audit-history.ts';
import { type Command, type CommandContext, outFile, table, timeText } from './command.ts';

export const certsCrl: Command = {
  usage: 'certs crl --out FOLDER|FILE',
  does: 'writes the revocation lists (DER) and certificates of our own authorities into a folder; to a file: the list of the root alone',
  options: ['out'],
  async run(context) {
    const out = outFile(context);
    const isFolder = statSync(out, { throwIfNoEntry: false })?.isDirectory() === true;
    const authorities = await withLedger(context, async (ledger) => {
      const known = isFolder ? (await readIssuing({ ledger })).state.known : [ROOT_AUTHORITY_ID];
      return Promise.all(known.map((id) => readAuthority({ ledger }, id)));
    });
    const found = authorities.filter((one) => one !== null);
    if (found.length === 0) throw new CommandFailed('There is no such authority.');
    return isFolder ? writeAll(context, found, out) : writeList(context, found[0] as OwnAuthority, out);
  },
};

function writeList({ print }: CommandContext, { state, facts }: OwnAuthority, out: string): boolean {
  const { crl } = state;
  if (!crl) throw new CommandFailed('No revocation list was issued yet.');
  writeFileSync(out, latestCrl(state) ?? new Uint8Array());
  const { number, nextUpdate } = crl;
  print({ out, number, nextUpdateMs: nextUpdate, url: facts.crlUrl }, [
    `number ${number}, good until ${timeText(nextUpdate)}, written to ${out}`,
    `its certificates name ${facts.crlUrl}`,
  ]);
  return true;
}

/** Each under the name that it has in the addresses. */
function writeAll({ print }: CommandContext, authorities: readonly OwnAuthority[], out: string): boolean {
  const written: { file: string; url: string; untilMs: number }[] = [];
  const write = (url: string, der: Uint8Array, untilMs: number): void => {
    const file = join(out, basename(new URL(url).pathname));
    writeFileSync(file, der);
    written.push({ file, url, untilMs });
  };
  for (const { facts, state } of authorities) {
    const list = latestCrl(state);
    if (list && state.crl) write(facts.crlUrl, list, state.crl.nextUpdate);
    write(caCertificateUrl(facts.crlUrl), fromBase64Url(facts.der), facts.notAfter);
  }
  const rows = written.map(({ file, url, untilMs }) => [file, url, timeText(untilMs)]);
  print(written, table(['file', 'address in certificates', 'good until'], rows));
  return true;
}
