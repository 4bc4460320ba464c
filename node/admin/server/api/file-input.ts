/** The input of every procedure that takes a file. A file that is too large is reported by its size, not its length in base64. */
import { z } from 'zod';
import { limitMessage } from './invalid-field.ts';

const KB = 1024;
export const MB = 1024 * KB;

/** The limit for any file in one request. */
export const FILE_BYTES_MAX = 10 * MB;
/** Lists of users may exceed that slightly, because released clients rely on it. */
export const LIST_BYTES_MAX = 10.5 * MB;
/** For a few certificates, or a key with its chain, which is about 20 KB. */
export const SMALL_FILE_BYTES_MAX = 500 * KB;

export const fileTooLargeMessage = (bytesMax: number): string =>
  limitMessage('fileTooLarge', bytesMax < MB ? `${Math.round(bytesMax / KB)} KB` : `${bytesMax / MB} MB`);

export const base64Input = (bytesMax = FILE_BYTES_MAX) =>
  z.base64().max(Math.ceil(bytesMax / 3) * 4, fileTooLargeMessage(bytesMax));

export const listFileInput = () =>
  z.base64().max((LIST_BYTES_MAX / 3) * 4, fileTooLargeMessage(FILE_BYTES_MAX));

/** For a text file, such as PEM, that is sent as it is. */
export const textFileInput = (bytesMax: number) => z.string().max(bytesMax, fileTooLargeMessage(bytesMax));
