/** `npm run disk-image -- [--package FILE] [--out FOLDER] [--compress] [--quick]`. The last line of output is the image's path. */
import { parseArgs } from 'node:util';
import { buildDiskImage } from './build-disk-image.ts';

const { values } = parseArgs({
  options: {
    package: { type: 'string' },
    out: { type: 'string' },
    compress: { type: 'boolean' },
    quick: { type: 'boolean' },
  },
});
console.log(await buildDiskImage(values));
