namespace Tenet.Bolt;

/// <summary>Gets the records of a top-level bucket while a file is scanned. Leaves come in the order of the file. An inline bucket has none.</summary>
internal interface ILeafVisitor
{
    ReadOnlySpan<byte> BucketName { get; }

    void Visit(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    void EndLeaf();
}
