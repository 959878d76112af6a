// Package measure predicts the platform configuration registers (PCRs) of a TPM after booting a unified kernel image, and reads and writes these values as
// measurements.json. The file is not in the image, because a measurement cannot be a part of what is measured.
//
// PCR 4 and PCR 7 are stated as one firmware computes them. Compare them with a machine's through eventlog.Compare.
package measure
