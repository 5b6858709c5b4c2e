namespace Tenet.Ctl.Usage;

/// <summary>What <c>top</c> shows.</summary>
/// <param name="Sort">One of <see cref="RowOrder.Names"/>.</param>
/// <param name="Limit">The most rows in a table.</param>
/// <param name="ShowsTotals">True for totals instead of rates.</param>
internal sealed record TopOptions(string Sort, int Limit, bool ShowsTotals);
