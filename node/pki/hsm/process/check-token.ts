/** `sealgate hsm check`: tests every use on the token itself, because modules do not always support what they advertise. */
import {
  constants,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  publicEncrypt,
  randomBytes,
  verify,
} from 'node:crypto';
import type { SignatureScheme } from '#node/formats/crypto/key-operations/port.ts';
import type { HsmCheck, HsmKey, SealingRestriction } from '#node/pki/hsm/port.ts';
import type { KeyAlgorithm } from '#node/pki/keys/port.ts';
import type { Token } from './token.ts';

const SECRET_BYTES = 32;
const TBS = Buffer.from('Sealgate tries a signature');

const RSA_KEY = { type: 'rsa', bits: 2048 } as const;
const EC_KEY = { type: 'ec', curve: 'P-256' } as const;

interface Trial {
  readonly token: Token;
  /** The id of every temporary key. */
  readonly id: string;
}

const importSpki = (key: Uint8Array) =>
  createPublicKey({ key: Buffer.from(key), type: 'spki', format: 'der' });

function assertSame(actual: Uint8Array, expected: Uint8Array): void {
  if (!Buffer.from(actual).equals(expected)) throw new Error('the token returned an incorrect result');
}

/** Rejects if the token is not usable at all, since that says nothing about its capabilities. */
export async function checkToken(token: Token): Promise<HsmCheck[]> {
  await token.sealingKeys({});
  const id = `check-${randomBytes(6).toString('hex')}`;
  const trial: Trial = { token, id };
  const rows: HsmCheck[] = [];
  const check = async (use: HsmCheck['use'], attempt: () => Promise<void>): Promise<void> => {
    const startMs = performance.now();
    const problem = await attempt().then(
      () => null,
      (error: Error) => error.message,
    );
    rows.push({ use, problem, tookMs: Math.round(performance.now() - startMs) });
  };
  await check('seal', () => checkSealing(trial));
  if (!(await token.sealingKeys({})).includes(id))
    rows.push({ use: 'guard', problem: 'no sealing key could be generated', notTried: true, tookMs: 0 });
  else await check('guard', () => checkProtection(trial));
  await token.removeSealingKey({ id }).catch(() => {}); // The rows above already report any problem.
  await check('move-sealing-key', () => checkSealingKeyImport(trial));
  await check('rsa-sign', () => checkSigning(trial, RSA_KEY, { scheme: 'rsa-pkcs1', hash: 'sha256' }));
  await check('rsa-pss-sign', () =>
    checkSigning(trial, RSA_KEY, { scheme: 'rsa-pss', hash: 'sha256', saltBytes: 32 }),
  );
  await check('rsa-decrypt', () => checkRsaDecryption(trial));
  await check('ecdsa-sign', () => checkSigning(trial, EC_KEY, { scheme: 'ecdsa', hash: 'sha256' }));
  await check('ecdh', () => checkKeyAgreement(trial));
  await check('ed25519-sign', () => checkSigning(trial, { type: 'ed25519' }, { scheme: 'ed25519' }));
  await check('import-key', () => checkKeyImport(trial));
  await check('wrap-key', () => checkKeyWrapping(trial));
  return rows;
}

async function checkSealing(trial: Trial): Promise<void> {
  const { token, id } = trial;
  await assertNoLimit(trial, 'seal');
  await token.generateSealingKey({ id });
  const secret = randomBytes(SECRET_BYTES);
  const sealed = await token.seal({ id, name: id, secret });
  assertSame(await token.open({ id, name: id, sealed }), secret);
}

async function checkProtection(trial: Trial): Promise<void> {
  const { token, id } = trial;
  await token.wrappingKey({}); // The test needs it, and the gateway may be generating it right now.
  const problem = await token.checkKeyProtection({ id });
  if (problem !== null) throw new Error(problem);
}

async function checkSealingKeyImport(trial: Trial): Promise<void> {
  const { token, id } = trial;
  await assertNoLimit(trial, 'share');
  const key = importSpki(await token.wrappingKey({}));
  const wrapped = publicEncrypt({ key, oaepHash: 'sha1' }, randomBytes(SECRET_BYTES));
  await token.importSealingKey({ id, wrapped }).finally(() => token.removeSealingKey({ id }));
}

async function checkRsaDecryption(trial: Trial): Promise<void> {
  const { token } = trial;
  await withKey(trial, RSA_KEY, async ({ uri, publicKey }) => {
    const key = importSpki(publicKey);
    const secret = randomBytes(SECRET_BYTES);
    const request = { uri, lengthBytes: SECRET_BYTES };
    const pkcs1 = publicEncrypt({ key, padding: constants.RSA_PKCS1_PADDING }, secret);
    assertSame(
      await token.unwrapRsa({ ...request, transport: { scheme: 'rsa-pkcs1' }, ciphertext: pkcs1 }),
      secret,
    );
    const transport = { scheme: 'rsa-oaep', hash: 'sha256', mgfHash: 'sha256' } as const;
    const oaep = publicEncrypt({ key, oaepHash: 'sha256' }, secret);
    assertSame(await token.unwrapRsa({ ...request, transport, ciphertext: oaep }), secret);
  });
}

async function checkKeyAgreement(trial: Trial): Promise<void> {
  const { token } = trial;
  await withKey(trial, EC_KEY, async ({ uri, publicKey }) => {
    const peer = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const peerPublicKey = peer.publicKey.export({ type: 'spki', format: 'der' });
    const expected = diffieHellman({ privateKey: peer.privateKey, publicKey: importSpki(publicKey) });
    assertSame(await token.deriveSharedSecret({ uri, peerPublicKey }), expected);
  });
}

async function checkKeyImport(trial: Trial): Promise<void> {
  const { token, id } = trial;
  const pair = generateKeyPairSync('rsa', { modulusLength: RSA_KEY.bits });
  const uri = await token.importKey({
    id,
    pkcs8: pair.privateKey.export({ type: 'pkcs8', format: 'der' }),
  });
  const publicKey = pair.publicKey.export({ type: 'spki', format: 'der' });
  await checkSignature(trial, { uri, publicKey }, { scheme: 'rsa-pkcs1', hash: 'sha256' }).finally(() =>
    token.remove({ uri }),
  );
}

async function checkKeyWrapping(trial: Trial): Promise<void> {
  const { token } = trial;
  const limit = await token.findWrappingLimit({ type: 'rsa' });
  if (limit !== null) throw new Error(limit);
}

function checkSigning(trial: Trial, algorithm: KeyAlgorithm, scheme: SignatureScheme): Promise<void> {
  return withKey(trial, algorithm, (key) => checkSignature(trial, key, scheme));
}

async function withKey(
  { token, id }: Trial,
  algorithm: KeyAlgorithm,
  use: (key: HsmKey) => Promise<void>,
): Promise<void> {
  const key = await token.generate({ id, algorithm });
  await use(key).finally(() => token.remove({ uri: key.uri }));
}

async function checkSignature(
  { token }: Trial,
  { uri, publicKey }: HsmKey,
  scheme: SignatureScheme,
): Promise<void> {
  const signature = await token.sign({ uri, scheme, tbs: TBS });
  const padding = scheme.scheme === 'rsa-pss' ? { padding: constants.RSA_PKCS1_PSS_PADDING } : {};
  const hash = 'hash' in scheme ? scheme.hash : null;
  if (!verify(hash, TBS, { key: importSpki(publicKey), ...padding }, signature))
    throw new Error('the signature is wrong');
}

async function assertNoLimit({ token }: Trial, operation: SealingRestriction['operation']): Promise<void> {
  const limit = await token.findSealingLimit({});
  if (limit && (limit.operation === operation || limit.operation === 'seal'))
    throw new Error(`the token rejects ${limit.rejected}`);
}
