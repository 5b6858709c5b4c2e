using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client;

/// <summary>
/// Builds a transaction: if all conditions of <c>If</c> are true, the operations of <c>Then</c> are executed, otherwise those of
/// <c>Else</c>.
/// </summary>
public sealed class Txn
{
    private readonly ICallInvoker _invoker;
    private readonly CallOptions _options;

    internal Txn(ICallInvoker invoker, CallOptions options) => (_invoker, _options) = (invoker, options);

    internal TxnRequest Message { get; } = new();

    /// <summary>Adds conditions. All must be true.</summary>
    public Txn If(params ReadOnlySpan<Condition> conditions)
    {
        foreach (Condition condition in conditions)
            Message.Compare.Add(condition.Message);
        return this;
    }

    /// <summary>Adds operations to execute if the conditions are true.</summary>
    public Txn Then(params ReadOnlySpan<Operation> operations)
    {
        foreach (Operation operation in operations)
            Message.Success.Add(operation.Message);
        return this;
    }

    /// <summary>Adds operations to execute if the conditions are not true.</summary>
    public Txn Else(params ReadOnlySpan<Operation> operations)
    {
        foreach (Operation operation in operations)
            Message.Failure.Add(operation.Message);
        return this;
    }

    // C# 12, the default of .NET 8, knows params only for arrays.

    /// <inheritdoc cref="If(ReadOnlySpan{Condition})"/>
    public Txn If(params Condition[] conditions) => If(new ReadOnlySpan<Condition>(conditions));

    /// <inheritdoc cref="Then(ReadOnlySpan{Operation})"/>
    public Txn Then(params Operation[] operations) => Then(new ReadOnlySpan<Operation>(operations));

    /// <inheritdoc cref="Else(ReadOnlySpan{Operation})"/>
    public Txn Else(params Operation[] operations) => Else(new ReadOnlySpan<Operation>(operations));

    /// <summary>Executes the transaction. It is applied at most once, also if the client has to ask again for its result.</summary>
    public async Task<TxnResult> CommitAsync(CancellationToken cancellation = default) =>
        TxnResult.From(await _invoker.UnaryAsync(KvMethods.Txn, Message, _options, cancellation).ConfigureAwait(false));
}
