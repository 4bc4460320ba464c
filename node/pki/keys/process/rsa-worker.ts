/** A thread of rsa-threads.ts. */
import { parentPort } from 'node:worker_threads';
import { rawDecrypt } from '#node/formats/crypto/rsa-unwrap.ts';
import type { RsaRequest, RsaResponse } from './rsa-threads.ts';

parentPort?.on('message', ({ key, ciphertext }: RsaRequest) => {
  const block = rawDecrypt(key, ciphertext);
  parentPort?.postMessage(block satisfies RsaResponse);
  block?.fill(0);
});
