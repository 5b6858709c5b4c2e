using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Usage;

/// <summary>A caller, method or prefix with its amounts per second. They are null if there is only one sample.</summary>
internal sealed record RatedRow(UsageRow Row, Amounts? Rates)
{
    public string Name { get; } = PrintedText.Name(Row.Name.Span);
}
