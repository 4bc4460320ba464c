/**
 * Exits with one sentence on a system that cannot run the launcher. Loading or running this file makes the check.
 *
 * It has to work on every operating system and on Node.js versions without ES modules.
 */
// biome-ignore lint/style/useNodejsImportProtocol: Node.js 12 does not know the prefix.
const { existsSync } = require('fs');

if (process.platform !== 'linux') {
  console.error('Sealgate needs Linux, so on this system run it in a Linux virtual machine or container.');
  process.exit(1);
}
// An installed package only has to start its bundled Node.js, which older versions can do too.
const isCheckout = existsSync(`${__dirname}/prepare.mjs`);
if (isCheckout && Number.parseInt(process.versions.node, 10) < 18) {
  console.error(`Sealgate needs Node.js 18 or later, but this is Node.js ${process.versions.node}.`);
  process.exit(1);
}
