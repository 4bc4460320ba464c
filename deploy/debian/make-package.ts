/** `npm run package -- [--out FOLDER] [--version V] [--commit COMMIT] [--quick]`: its last line is the path of the package. */
import { parseArgs } from 'node:util';
import { buildPackage } from './build-package.ts';

const { values } = parseArgs({
  options: {
    out: { type: 'string' },
    version: { type: 'string' },
    commit: { type: 'string' },
    quick: { type: 'boolean' },
  },
});
console.log(buildPackage(values));
