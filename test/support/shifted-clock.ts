/** Environment variables with which libfaketime shifts the wall clock of a process and its children. */
export const shiftedClock = (offsetSeconds: number): Record<string, string> => ({
  LD_PRELOAD: '/usr/$LIB/faketime/libfaketimeMT.so.1', // The dynamic linker expands $LIB.
  FAKETIME: `${offsetSeconds < 0 ? '' : '+'}${offsetSeconds}`,
  FAKETIME_DONT_FAKE_MONOTONIC: '1',
  NO_FAKE_STAT: '1',
});
