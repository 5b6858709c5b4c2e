using System.Buffers;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Reflection;

namespace Tenet.Protocol.Accounting;

/// <summary>
/// Charges a request for its number of fields before it is decoded. A field of two bytes becomes an object of a hundred, so a transaction with very
/// many operations, or a message with very many unknown fields, needs far more memory than its length says.
/// </summary>
internal static class RequestFields
{
    /// <summary>The objects of a field, in the request and in its response.</summary>
    private const int FieldBytes = 192;

    /// <summary>A shorter request is not examined, and one that needs less memory is not charged.</summary>
    private const int LengthMin = 256;

    private const long ChargeMin = 8 << 10;

    /// <summary>A request that needs less is never refused. That includes any transaction of 128 operations without nesting.</summary>
    private const long RefusedMin = 512 << 10;

    /// <summary>Checks that a request fits into memory.</summary>
    /// <param name="request">The encoded request.</param>
    /// <param name="call">Its call.</param>
    /// <param name="isKept">True to charge the call until it ends. A stream does not keep its messages.</param>
    /// <returns>Why the request must not be decoded; null if it may.</returns>
    public static EtcdError? Admit<T>(in ReadOnlySequence<byte> request, CallAccount call, bool isKept)
    {
        if (request.Length < LengthMin)
            return null;
        SequenceReader<byte> reader = new(request);
        long fields = 0;
        if (!TryCount(ref reader, request.Length, Known<T>.Nesting, depth: 0, ref fields))
            return ArgumentErrors.NestedTooDeeply;
        long bytes = FieldBytes * fields;
        if (bytes > RefusedMin && bytes > call.Budget.ReservationMax)
            return LimitErrors.TooManyFields;
        if (bytes > RefusedMin && !call.Budget.HasFree(call.Caller, bytes))
            return call.Connection.Ledger.ShedReason;
        if (bytes > ChargeMin && isKept)
            call.Charge(bytes);
        return null;
    }

    private static Nesting NestingOf(Type request)
    {
        // gRPC's own services have no rows with types.
        if (request == typeof(ServerReflectionRequest))
            return Nesting.In(ServerReflectionRequest.FileContainingExtensionFieldNumber);
        return Routes.Methods.FirstOrDefault(route => route.RequestType == request)?.Nesting ?? Nesting.None;
    }

    /// <summary>Counts the fields up to an offset. It stops at damage, where the parser stops too.</summary>
    /// <returns>False if messages are nested more deeply than the parser takes them.</returns>
    private static bool TryCount(ref SequenceReader<byte> reader, long end, Nesting nesting, int depth, ref long fields)
    {
        if (depth > MessageParsing.NestingMax)
            return false;
        for (; reader.Consumed < end; fields++)
        {
            // Tags have 32 bits, and the parser drops further ones.
            ulong tag = (uint)ReadVarint(ref reader);
            long length = Math.Min(ReadLength(ref reader, wireType: tag % 8), reader.Remaining);
            long next = reader.Consumed + length;
            if (tag % 8 == 2 && nesting.Inside(tag / 8) is { } inner && !TryCount(ref reader, next, inner, depth + 1, ref fields))
                return false;
            reader.Advance(Math.Max(0, next - reader.Consumed));
        }

        return true;
    }

    /// <returns>The bytes of the field that are left to skip. The start and the end of a group have none.</returns>
    private static long ReadLength(ref SequenceReader<byte> reader, ulong wireType)
    {
        ulong number = wireType is 0 or 2 ? ReadVarint(ref reader) : 0;
        return wireType switch { 1 => 8, 2 => (uint)number, 5 => 4, _ => 0 };
    }

    private static ulong ReadVarint(ref SequenceReader<byte> reader)
    {
        ulong value = 0;
        for (int shift = 0; shift < 64 && reader.TryRead(out byte part); shift += 7)
        {
            value |= (ulong)(part & 0x7f) << shift;
            if (part < 0x80)
                break;
        }

        return value;
    }

    /// <summary>The table is searched once for each type of request.</summary>
    private static class Known<T>
    {
        public static readonly Nesting Nesting = NestingOf(typeof(T));
    }
}
