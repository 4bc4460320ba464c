/** `npm run container -- [--package FILE] [--out FOLDER] [--debian FILE] [--etcd FILE] [--quick]`. The last line of output is the archive's path. */
import { parseArgs } from 'node:util';
import { buildImage } from './build-image.ts';

const { values } = parseArgs({
  options: {
    package: { type: 'string' },
    out: { type: 'string' },
    debian: { type: 'string' },
    etcd: { type: 'string' },
    quick: { type: 'boolean' },
  },
});
const { layout, tag, digest, archive } = await buildImage(values);
console.log(`${layout}:${tag} ${digest}\n${archive}`);
