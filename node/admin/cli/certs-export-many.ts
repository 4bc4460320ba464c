/** `sealgate certs export-many`: public certificates and keys of a selection, in one ZIP. */
import { writeFileSync } from 'node:fs';
import { type Command, outFile } from './command.ts';

export const certsExportMany: Command = {
  usage: 'certs export-many --out FILE [--search TEXT] [--kind partner|own]',
  does: 'writes the public certificates and keys of an address or a domain into one ZIP: a P7B and a key ring',
  options: ['out', 'search', 'kind'],
  async run(context) {
    const out = outFile(context);
    const { search = '', kind = 'partner' } = context.options;
    const file = await context.admin.query<{ base64: string }>('certificates.exportMany', { search, kind });
    writeFileSync(out, Buffer.from(file.base64, 'base64'));
    context.print({ out }, [`written to ${out}`]);
    return true;
  },
};
