/**
 * Builds the admin UI into `dist/`: hashed files, each with compressed copies. Also configures the development server
 * (`npm run dev`), which serves the UI from source and proxies API calls to a running gateway.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { brotliCompressSync, constants, gzipSync } from 'node:zlib';
import react from '@vitejs/plugin-react';
import { defineConfig, type Plugin } from 'vite';
import { manual } from './plugins/manual.ts';
import { textsOnDemand } from './plugins/texts.ts';

const COMPRESSIBLE = /\.(js|css|svg|json)$/;
const COMPRESS_BYTES_MIN = 1024; // Compressing a smaller file saves no packet.

/** Compresses at build time, so that the server need not do it for each request. */
function compressedCopies(): Plugin {
  let folder = 'dist';
  return {
    name: 'compressed-copies',
    apply: 'build',
    configResolved(config) {
      folder = resolve(config.root, config.build.outDir);
    },
    closeBundle() {
      for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
        if (!COMPRESSIBLE.test(name)) continue;
        const path = join(folder, name);
        const content = readFileSync(path);
        if (content.length < COMPRESS_BYTES_MIN) continue;
        writeFileSync(`${path}.gz`, gzipSync(content, { level: 9 }));
        const params = { [constants.BROTLI_PARAM_QUALITY]: 11 };
        writeFileSync(`${path}.br`, brotliCompressSync(content, { params }));
      }
    },
  };
}

/**
 * The sign-in page, the frame and the overview come in one file. Library code that several other pages use comes in a
 * second one, because many small files compress badly. Each page then adds only its own code.
 */
const CHUNK_GROUPS = [
  { name: 'frame', tags: ['$initial' as const] },
  { name: 'shared', test: /node_modules|\/src\/components\//, minShareCount: 2 },
];

/** The gateway behind the development server. The default is the address that `npm start` listens on. */
const GATEWAY_URL = process.env.SEALGATE_DEV_GATEWAY ?? 'http://127.0.0.1:8080';

export default defineConfig({
  plugins: [react(), textsOnDemand(), manual(), compressedCopies()],
  server: {
    proxy: { '^/(trpc|api|log-export|demo-mailbox|manual)/': { target: GATEWAY_URL, changeOrigin: true } },
  },
  build: {
    target: 'es2022',
    modulePreload: { polyfill: false },
    assetsInlineLimit: 0,
    sourcemap: false,
    chunkSizeWarningLimit: 1_000, // In kB, uncompressed. test/system/e2e/page-size.test.ts enforces the real limits.
    rolldownOptions: { output: { codeSplitting: { groups: CHUNK_GROUPS } } },
    license: { fileName: 'licenses.md' }, // The bundled packages' licences must be shipped with them.
  },
});
