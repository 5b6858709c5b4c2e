using System.Collections.Concurrent;

namespace Tenet.Failures.Tests.Rig;

/// <summary>Reads a stream in the background, and keeps its items.</summary>
internal sealed class Reader<T>
{
    private readonly ConcurrentQueue<T> _items = new();

    public Reader(IAsyncEnumerable<T> stream) => End = ReadAsync(stream);

    public Task End { get; }

    /// <summary>The items so far. The stream must still be open.</summary>
    public T[] Items => End.IsCompleted ? throw new InvalidOperationException("the stream has ended", End.Exception) : [.. _items];

    public int Count => _items.Count;

    private async Task ReadAsync(IAsyncEnumerable<T> stream)
    {
        await foreach (T item in stream)
            _items.Enqueue(item);
    }
}
