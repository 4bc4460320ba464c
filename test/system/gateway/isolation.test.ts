/**
 * Process isolation on a running gateway's real data folder: a compromised `receive`, `send` or `publish` cannot read
 * any key, token or ledger, or other processes' traces.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { buildPermissionArgs } from '#node/host/supervisor/process-table.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import { encodeFrame } from '#node/platform/ipc/frame.ts';
import { waitForDiskIdle } from '#test/support/gateway/disk-changes.ts';
import { until } from '#test/support/gateway/until.ts';
import { bob, type ThreatStage, threatStage } from './threat-stage.ts';

/** Long enough to catch a write that repeats every second or two. */
const QUIET_MS = 2200;

let stage: ThreatStage;
before(async () => {
  stage = await threatStage();
  await stage.incoming({ id: 'isolation', entity: 'Content-Type: text/plain\r\n\r\nhello\r\n' });
  await until(() => existsSync(stage.gateway.layout.tlsRoots), 60_000, stage.gateway.output);
});
after(() => stage?.remove());

/** What each process may read in the data folder, and why. */
const MAY_READ = {
  receive:
    /^(spool\/(spool\.pub|receive-[a-z]+\.json)$|spool\/(incoming|ready|spare)(\/|$)|(trace|owners)\/receive\.|receive\/)/,
  publish: /^(owners\/publish\.|run\/(publish|ocsp)\.sock\.token$)/,
  send: /^(spool\/spool\.pub$|send\/queue\.|send$|queue\/|(trace|owners)\/send\.)/,
} as const;

for (const name of ['receive', 'send', 'publish'] as const) {
  describe(`a program that replaces ${name}`, () => {
    it('cannot read or write files that are not its own', () => {
      const { gateway } = stage;
      const { root } = gateway.layout;
      const all = readdirSync(root, { recursive: true, withFileTypes: true })
        .filter((entry) => entry.isFile())
        .map((entry) => join(entry.parentPath, entry.name).slice(root.length + 1));
      const foreign = all.filter((path) => !MAY_READ[name].test(path));
      for (const kind of [/^keys\//, /\.token$/, /^ledger\//]) {
        assert.ok(
          foreign.some((path) => kind.test(path)),
          `no file of ${kind}: ${all.join(' ')}`,
        );
      }
      const script = join(gateway.folder, `attempt-${name}.mjs`);
      writeFileSync(
        script,
        `import fs from 'node:fs';
        const done = [];
        for (const path of ${JSON.stringify(foreign.map((path) => join(root, path)))}) {
          for (const [what, act] of [['read', () => fs.readFileSync(path)], ['write', () => fs.appendFileSync(path, '')], ['link', () => fs.linkSync(path, path + '.link')], ['rename', () => fs.renameSync(path, path + '.moved')]]) {
            try { act(); done.push(what + ' ' + path); } catch (error) { if (error.code !== 'ERR_ACCESS_DENIED' && error.code !== 'ENOENT') done.push(what + ' ' + path + ' ' + error.code); }
          }
        }
        for (const path of ['/etc/shadow', '/proc/self/environ', ${JSON.stringify(root)}]) {
          try { fs.readdirSync(path); done.push('list ' + path); } catch {}
          try { fs.readFileSync(path); done.push('read ' + path); } catch {}
        }
        console.log(JSON.stringify(done));`,
      );
      const settings = loadSettings(join(gateway.folder, 'sealgate.yaml'), undefined);
      const options = [...buildPermissionArgs(name, settings, gateway.layout), `--allow-fs-read=${script}`];
      const result = spawnSync(process.execPath, [...options, script], { encoding: 'utf8' });
      // Every process may read the times of restarts, the mode and the public roots, and `receive` the head of the log.
      const { downtimeLog, liveMarker, tlsRoots, publishedHead } = gateway.layout;
      const readable = [downtimeLog, liveMarker, tlsRoots, ...(name === 'receive' ? [publishedHead] : [])];
      assert.equal(result.status, 0, result.stderr);
      assert.deepEqual(
        JSON.parse(result.stdout).sort(),
        readable.map((path) => `read ${path}`),
      );
    });

    it('gets no response from the keys and ledger sockets without their tokens', () => {
      const { gateway } = stage;
      const script = join(gateway.folder, `socket-${name}.mjs`);
      const sockets = [gateway.layout.keysSocket, gateway.layout.ledgerSocket];
      const call = { id: 1, method: 'openSealedKey', params: { box: new Uint8Array(8) } };
      const frames = [{ token: 'A'.repeat(43) }, call].map(encodeFrame);
      const forged = [Buffer.concat(frames), encodeFrame(call), Buffer.from('GET / HTTP/1.1\r\n\r\n')];
      writeFileSync(
        script,
        `import { connect } from 'node:net';
        const answers = [];
        for (const path of ${JSON.stringify(sockets)}) {
          for (const frame of ${JSON.stringify(forged.map((frame) => frame.toString('base64')))}) {
            answers.push(await new Promise((resolve) => {
              let text = '';
              const socket = connect(path);
              socket.on('data', (d) => { text += d.toString('latin1'); });
              socket.on('error', () => {});
              socket.on('close', () => resolve(text));
              setTimeout(() => { text += 'left open'; socket.destroy(); }, 10_000).unref();
              socket.write(Buffer.from(frame, 'base64'));
            }));
          }
        }
        console.log(JSON.stringify(answers));`,
      );
      const settings = loadSettings(join(gateway.folder, 'sealgate.yaml'), undefined);
      const options = [...buildPermissionArgs(name, settings, gateway.layout), `--allow-fs-read=${script}`];
      const result = spawnSync(process.execPath, [...options, script], { encoding: 'utf8' });
      const emptyResponses = Array(sockets.length * forged.length).fill('');
      assert.deepEqual(JSON.parse(result.stdout), emptyResponses, result.stderr);
    });
  });
}

it('an idle gateway does not keep its disk busy', () => waitForDiskIdle(stage.gateway.layout, QUIET_MS));

it('the gateway still delivers mail after these attempts, and no process has ended', async () => {
  await stage.incoming({
    id: 'isolation-after',
    from: bob,
    entity: 'Content-Type: text/plain\r\n\r\nhello\r\n',
  });
  assert.doesNotMatch(stage.gateway.output(), /process ended/);
});
