namespace Tenet.Protocol.Calls;

/// <summary>
/// Which fields of a message are messages themselves, so that a request can be charged for all its fields before it is decoded. The descriptors know
/// that too, but a member should not build them for a put. <c>RequestFieldsTests</c> compares the two.
/// </summary>
internal sealed class Nesting
{
    public static readonly Nesting None = new([]);

    public static readonly Nesting Transaction = OfTransaction();

    private readonly Nesting?[] _byField;

    private Nesting(Nesting?[] byField) => _byField = byField;

    /// <summary>The fields with these numbers are messages that have no messages inside.</summary>
    public static Nesting In(params ReadOnlySpan<int> fields)
    {
        Nesting nesting = None;
        foreach (int field in fields)
            nesting = nesting.With(field, None);
        return nesting;
    }

    /// <summary>A copy in which one more field is a message.</summary>
    public Nesting With(int field, Nesting inner)
    {
        var byField = new Nesting?[Math.Max(_byField.Length, field + 1)];
        _byField.CopyTo(byField, 0);
        byField[field] = inner;
        return new(byField);
    }

    /// <returns>Null if the field is no message.</returns>
    public Nesting? Inside(ulong field) => field < (ulong)_byField.Length ? _byField[field] : null;

    private static Nesting OfTransaction()
    {
        Nesting operation = In(1, 2, 3, 4);
        Nesting transaction = In(1).With(2, operation).With(3, operation);

        // An operation may be a transaction again.
        operation._byField[4] = transaction;
        return transaction;
    }
}
