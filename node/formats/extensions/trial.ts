/** The trial of extensions before the gateway starts: a process that may touch nothing but their files. Its last word is why not. */
import { type ExtensionSettings, loadExtensions } from './load-extensions.ts';

try {
  await loadExtensions(JSON.parse(process.argv[2] ?? '[]') as ExtensionSettings);
} catch (error) {
  process.stderr.write((error as Error).message);
  process.exitCode = 1;
}
