/**
 * What `web` alone may ask of the `keys` process, on a socket of its own: the key of a file with records of decisions. They
 * hold subjects and names of attachments, for replays and for a draft that is tried on old mail (node/storage/decisions/).
 */
export interface DecisionKeysPort {
  /** `box`: in front of the file. `malformed` when it is not sealed to this cluster. */
  openRecords(request: { box: Uint8Array }): Promise<Uint8Array>;
}
