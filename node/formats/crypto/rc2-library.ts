/** Loads node-forge on the first use of RC2. It takes 5 MB, and few gateways ever need it. */
import { createRequire } from 'node:module';

const requireModule = createRequire(import.meta.url);

export const loadRc2Library = (): typeof import('node-forge') => requireModule('node-forge');
