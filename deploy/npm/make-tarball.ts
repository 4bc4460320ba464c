/** `npm run tarball -- [--out FOLDER] [--repository URL]`. The last line of output is the npm package's path. */
import { parseArgs } from 'node:util';
import { buildTarball } from './build-tarball.ts';

const { values } = parseArgs({ options: { out: { type: 'string' }, repository: { type: 'string' } } });
console.log(buildTarball(values));
