/** `npm run package -- [--out FOLDER] [--version V] [--commit COMMIT] [--quick]`. The last line of output is the package's path. */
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
