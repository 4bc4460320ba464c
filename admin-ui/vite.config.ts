/**
 * Builds the admin UI into `dist/`: hashed files, each with compressed copies. Also configures the development server
 * (`npm run dev`), which serves the UI from source and proxies API calls to a running gateway.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { brotliCompressSync, constants, gzipSync } from 'node:zlib';
import react from '@vitejs/plugin-react';
import { defineConfig, type Plugin } from 'vite';

const COMPRESSIBLE = /\.(js|css|svg|json)$/;
const COMPRESS_BYTES_MIN = 1024; // Below that a copy saves no packet.

/** The server sends the copy that the browser can read, so that no request costs a compression. */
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
 * A few large files pack a sixth better than one for each page and each shared part. What the sign-in needs comes first; the
 * pages come in one file when the first of them is opened.
 */
const GROUPS = [
  { name: 'frame', tags: ['$initial' as const] },
  { name: 'pages', test: /(?<!\/locale\/[a-z]{2})\.(tsx?|m?js|css)$/ },
];

/** The gateway behind the development server. The default is the address that `npm start` listens on. */
const GATEWAY_URL = process.env.SEALGATE_DEV_GATEWAY ?? 'http://127.0.0.1:8080';

export default defineConfig({
  plugins: [react(), compressedCopies()],
  server: { proxy: { '^/(trpc|api|log-export)/': { target: GATEWAY_URL, changeOrigin: true } } },
  build: {
    target: 'es2022',
    modulePreload: { polyfill: false },
    assetsInlineLimit: 0,
    sourcemap: false,
    chunkSizeWarningLimit: 1_000, // kB before packing; test/system/e2e/management-page.test.ts has the limit that counts.
    rolldownOptions: { output: { codeSplitting: { groups: GROUPS } } },
    license: { fileName: 'licenses.md' }, // Of all that is inside: their texts must go along.
  },
});
