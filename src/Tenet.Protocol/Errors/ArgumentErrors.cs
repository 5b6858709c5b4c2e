namespace Tenet.Protocol.Errors;

/// <summary>Tenet's own refusals of requests that have no true answer, or that no member should take.</summary>
internal static class ArgumentErrors
{
    /// <summary>The <c>target</c> or the <c>result</c> of a compare is a number that the API does not define. Nothing was executed.</summary>
    public static EtcdError UnknownCompare { get; } = new(StatusCode.InvalidArgument, "etcdserver: a compare has an unknown target or result: use one that the API defines");

    /// <summary>
    /// A compare has a value for another target than its own, such as <c>mod_revision</c> without the target <c>MOD</c>. The default target is
    /// <c>VERSION</c>. Nothing was executed.
    /// </summary>
    public static EtcdError CompareLacksTarget { get; } =
        new(StatusCode.InvalidArgument, "etcdserver: the value of a compare does not belong to its target: set the target that you mean to compare");

    /// <summary>The request has more than 1,000 levels of messages, and each nested transaction takes two. Nothing was executed.</summary>
    public static EtcdError NestedTooDeeply { get; } = new(StatusCode.InvalidArgument, "etcdserver: the request is nested too deeply: nest fewer transactions");

    /// <summary>
    /// All writes would have to wait while the transaction compares or deletes its ranges. Both branches count, and a key counts once for each range
    /// that has it. Nothing was executed. Use fewer or smaller ranges.
    /// </summary>
    public static EtcdError TooMuchWork { get; } = new(
        StatusCode.ResourceExhausted,
        "etcdserver: the transaction would hold up all writes, because it compares or deletes too much: use fewer or smaller ranges, or send it in parts");
}
