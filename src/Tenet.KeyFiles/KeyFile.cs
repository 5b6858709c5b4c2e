namespace Tenet.KeyFiles;

/// <summary>What a file of keys means (docs/operations/export.md).</summary>
/// <param name="Entries">The keys in the order of the file. No key is empty, and none is there twice.</param>
/// <param name="Notes">What a person should know before the keys are written.</param>
internal sealed record KeyFile(IReadOnlyList<KeyFileEntry> Entries, IReadOnlyList<string> Notes)
{
    /// <summary>The names of a nested file's arrays and nulls. The file has all keys that are such a name, or below one. No name is below another.</summary>
    public IReadOnlyList<byte[]> Replaced { get; init; } = [];

    public KeyFile WithNote(string note) => this with { Notes = [.. Notes, note] };
}

/// <summary>A key with its value, and the line of the file where it begins.</summary>
internal readonly record struct KeyFileEntry(byte[] Key, byte[] Value, int Line);

/// <summary>A value of a nested file, with the joined names of its sections.</summary>
internal readonly record struct Setting(string Name, string Value, long Line);

/// <summary>The formats in which keys are written.</summary>
internal enum KeyFileFormat
{
    Json,
    Yaml,
}

/// <summary>How large a file may be.</summary>
/// <param name="BytesMax">The size of the file, and that of its keys and values.</param>
/// <param name="KeysMax">The number of keys.</param>
/// <param name="Advice">A sentence that says what to do with a larger file.</param>
internal sealed record KeyFileLimits(int BytesMax, int KeysMax, string Advice)
{
    public KeyFileException TooManyBytes() => new($"The file is larger than {BytesMax >> 20} MiB. {Advice}") { Problem = KeyFileProblem.TooLarge };

    public KeyFileException ExpandsTooFar(long line) =>
        new(line, $"With aliases, references and joined names written out, the keys and values are larger than {BytesMax >> 20} MiB. {Advice}") { Problem = KeyFileProblem.TooLarge };

    public KeyFileException TooManyKeys() => new($"The file has more than {KeysMax:N0} keys. {Advice}") { Problem = KeyFileProblem.TooLarge };

    /// <summary>Reads a stream to its end.</summary>
    /// <exception cref="KeyFileException">It is too long.</exception>
    public async Task<ReadOnlyMemory<byte>> ReadAsync(Stream stream, CancellationToken cancellation)
    {
        long known = stream.CanSeek ? stream.Length : 0;
        if (known > BytesMax)
            throw TooManyBytes();
        using MemoryStream whole = new((int)known);
        byte[] part = new byte[64 * 1024];
        for (int count = await stream.ReadAsync(part, cancellation); count > 0; count = await stream.ReadAsync(part, cancellation))
        {
            if (whole.Length + count > BytesMax)
                throw TooManyBytes();
            whole.Write(part, 0, count);
        }

        return whole.GetBuffer().AsMemory(0, (int)whole.Length);
    }
}
