/** The mode of the files that are published for `receive`, which may read but not change them. */
export const RECEIVE_FILE_MODE = 0o640;
