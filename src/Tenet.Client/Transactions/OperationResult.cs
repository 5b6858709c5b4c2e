using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client;

/// <summary>The result of an operation in a transaction. Use the property that belongs to the operation; the others throw.</summary>
public sealed class OperationResult
{
    private readonly ResponseOp _message;

    internal OperationResult(ResponseOp message) => _message = message;

    /// <summary>The result of <c>Operation.Get</c>: the key, or null if it does not exist.</summary>
    public KeyValue? Value => Range.Items.Count > 0 ? Range.Items[0] : null;

    /// <summary>The result of a read.</summary>
    public RangeResult Range => RangeResult.From(_message.ResponseRange ?? throw Other("read"));

    /// <summary>The result of a put.</summary>
    public PutResult Put => _message.ResponsePut is { } put ? new PutResult(put.Header?.Revision ?? 0, KeyValue.From(put.PrevKv)) : throw Other("put");

    /// <summary>The result of a deletion.</summary>
    public DeleteResult Delete => DeleteResult.From(_message.ResponseDeleteRange ?? throw Other("deletion"));

    /// <summary>The result of a nested transaction.</summary>
    public TxnResult Nested => TxnResult.From(_message.ResponseTxn ?? throw Other("transaction"));

    /// <summary>Returns the result as text, for logs and debuggers.</summary>
    public override string ToString() => _message.ResponseCase switch
    {
        ResponseOp.ResponseOneofCase.ResponseRange => $"read {string.Join(", ", Range.Items)}",
        ResponseOp.ResponseOneofCase.ResponsePut => "put",
        ResponseOp.ResponseOneofCase.ResponseDeleteRange => $"deleted {Delete.Deleted} keys",
        _ => Nested.ToString(),
    };

    private InvalidOperationException Other(string wanted) => new($"the operation was no {wanted} but {_message.ResponseCase}");
}
