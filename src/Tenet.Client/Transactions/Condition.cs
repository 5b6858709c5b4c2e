using Google.Protobuf;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client;

/// <summary>
/// A condition of a transaction. The transaction executes its <c>Then</c> operations if all conditions are true. For a key that does not
/// exist, revisions, version and lease are 0, and a comparison with its value is always false. A condition on a range is true if it is true
/// for every key in it.
/// </summary>
public sealed class Condition
{
    private Condition(KeyRange range, Comparison comparison, Compare.Types.CompareTarget target) => Message = new Compare
    {
        Key = range.Key,
        RangeEnd = range.End,
        Target = target,
        Result = comparison switch
        {
            Comparison.Equal => Compare.Types.CompareResult.Equal,
            Comparison.Greater => Compare.Types.CompareResult.Greater,
            Comparison.Less => Compare.Types.CompareResult.Less,
            _ => Compare.Types.CompareResult.NotEqual,
        },
    };

    internal Compare Message { get; }

    /// <summary>True if the key exists.</summary>
    public static Condition Exists(string key) => CreateRevision(KeyRange.Single(key), Comparison.Greater, 0);

    /// <inheritdoc cref="Exists(string)"/>
    public static Condition Exists(ReadOnlyMemory<byte> key) => CreateRevision(KeyRange.Single(key), Comparison.Greater, 0);

    /// <summary>True if the key does not exist.</summary>
    public static Condition Missing(string key) => CreateRevision(KeyRange.Single(key), Comparison.Equal, 0);

    /// <inheritdoc cref="Missing(string)"/>
    public static Condition Missing(ReadOnlyMemory<byte> key) => CreateRevision(KeyRange.Single(key), Comparison.Equal, 0);

    /// <summary>True if the key has not changed since it was read.</summary>
    public static Condition Unchanged(KeyValue asRead) => ModRevision(KeyRange.Single(asRead.Key), Comparison.Equal, asRead.ModRevision);

    /// <summary>Compares the value of the key.</summary>
    public static Condition Value(string key, Comparison comparison, string value) => Value(KeyRange.Single(key), comparison, Bytes.Of(value));

    /// <inheritdoc cref="Value(string, Comparison, string)"/>
    public static Condition Value(KeyRange range, Comparison comparison, ReadOnlyMemory<byte> value) => Value(range, comparison, Bytes.Of(value));

    /// <summary>Compares the revision of the last change.</summary>
    public static Condition ModRevision(string key, Comparison comparison, long revision) => ModRevision(KeyRange.Single(key), comparison, revision);

    /// <inheritdoc cref="ModRevision(string, Comparison, long)"/>
    public static Condition ModRevision(KeyRange range, Comparison comparison, long revision)
    {
        Condition condition = new(range, comparison, Compare.Types.CompareTarget.Mod);
        condition.Message.ModRevision = revision;
        return condition;
    }

    /// <summary>Compares the revision at which the key was created.</summary>
    public static Condition CreateRevision(string key, Comparison comparison, long revision) => CreateRevision(KeyRange.Single(key), comparison, revision);

    /// <inheritdoc cref="CreateRevision(string, Comparison, long)"/>
    public static Condition CreateRevision(KeyRange range, Comparison comparison, long revision)
    {
        Condition condition = new(range, comparison, Compare.Types.CompareTarget.Create);
        condition.Message.CreateRevision = revision;
        return condition;
    }

    /// <summary>Compares the version: the number of writes since the key was created.</summary>
    public static Condition Version(string key, Comparison comparison, long version) => Version(KeyRange.Single(key), comparison, version);

    /// <inheritdoc cref="Version(string, Comparison, long)"/>
    public static Condition Version(KeyRange range, Comparison comparison, long version)
    {
        Condition condition = new(range, comparison, Compare.Types.CompareTarget.Version);
        condition.Message.Version = version;
        return condition;
    }

    /// <summary>Compares the lease of the key.</summary>
    public static Condition Lease(string key, Comparison comparison, long leaseId)
    {
        Condition condition = new(KeyRange.Single(key), comparison, Compare.Types.CompareTarget.Lease);
        condition.Message.Lease = leaseId;
        return condition;
    }

    /// <summary>True if no key of the range has a lease.</summary>
    internal static Condition NoLeases(KeyRange range)
    {
        Condition condition = new(range, Comparison.Equal, Compare.Types.CompareTarget.Lease);
        condition.Message.Lease = 0;
        return condition;
    }

    private static Condition Value(KeyRange range, Comparison comparison, ByteString value)
    {
        Condition condition = new(range, comparison, Compare.Types.CompareTarget.Value);
        condition.Message.Value = value;
        return condition;
    }
}
