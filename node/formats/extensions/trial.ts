/** Tests extensions before the gateway starts, in a process that can only read their files. Errors go to standard error. */
import { type ExtensionSettings, loadExtensions } from './load-extensions.ts';

try {
  await loadExtensions(JSON.parse(process.argv[2] ?? '[]') as ExtensionSettings);
} catch (error) {
  process.stderr.write((error as Error).message);
  process.exitCode = 1;
}
