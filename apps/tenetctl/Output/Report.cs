using Google.Protobuf;
using Tenet.CommandLine;

namespace Tenet.Ctl.Output;

/// <summary>A result in all formats that it supports. Other formats are refused.</summary>
internal sealed record Report
{
    public required Action<SimpleWriter> Simple { get; init; }

    public Action<FieldsWriter>? Fields { get; init; }

    /// <summary>The message for protobuf, and for JSON if <see cref="Json"/> is null.</summary>
    public IMessage? Message { get; init; }

    /// <summary>The error for protobuf, if it is not the usual one.</summary>
    public string? ProtobufRefusal { get; init; }

    /// <summary>Writes the JSON, if it is not that of the message.</summary>
    public Action<GoJsonWriter>? Json { get; init; }

    /// <summary>Writes the JSON of a result that may be too large for memory.</summary>
    public Action<OutputWriter>? StreamedJson { get; init; }

    /// <summary>Writes the protobuf of such a result.</summary>
    public Action<OutputWriter>? StreamedProtobuf { get; init; }

    /// <summary>The rows of a table, starting with the headings.</summary>
    public Func<IReadOnlyList<IReadOnlyList<string>>>? Table { get; init; }

    /// <summary>What the table cannot say.</summary>
    public IReadOnlyList<string> BelowTable { get; init; } = [];
}
