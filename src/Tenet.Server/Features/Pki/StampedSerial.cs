using System.Buffers.Binary;
using Tenet.Foundation.Randomness;

namespace Tenet.Server.Features.Pki;

/// <summary>
/// What a serial number says (docs/spec/cluster-record.md). All certificates begin with their CA, so only this orders them. One number in the record can
/// then revoke any number of them.
/// </summary>
/// <param name="Stamp">The record's stamp when it was signed.</param>
/// <param name="Owner">For a machine's certificate, the start of the pin of that machine's key; otherwise null.</param>
internal readonly record struct StampedSerial(long Stamp, string? Owner)
{
    /// <summary>The most that RFC 5280 allows. The random numbers of older versions have up to 17.</summary>
    private const int Length = 20;

    private const byte UserKind = 1;
    private const byte MachineKind = 2;
    private const int KindShift = 56;
    private const int OwnerBytes = 6;

    public static string OwnerOf(string key) => key[..Math.Min(key.Length, 2 * OwnerBytes)];

    /// <returns>Null for the serial number of an older version.</returns>
    public static StampedSerial? Read(ReadOnlySpan<byte> serial)
    {
        if (serial is not ([UserKind or MachineKind, ..] and { Length: Length }))
            return null;
        long stamp = BinaryPrimitives.ReadInt64BigEndian(serial) & ((1L << KindShift) - 1);
        return new StampedSerial(stamp, serial[0] == MachineKind ? Convert.ToHexStringLower(serial.Slice(sizeof(long), OwnerBytes)) : null);
    }

    public byte[] Draw()
    {
        byte[] serial = SecureRandom.Bytes(Length);
        BinaryPrimitives.WriteInt64BigEndian(serial, Stamp);
        serial[0] = Owner is null ? UserKind : MachineKind;
        Convert.FromHexString(Owner ?? "").CopyTo(serial, sizeof(long));
        return serial;
    }
}
