using System.Text;
using System.Text.Json;
using Tenet.Foundation;

namespace Tenet.WebConsole;

/// <summary>What the server of the page says about itself.</summary>
internal static class ConsoleAbout
{
    public const string Path = ConsoleSite.Root + "about";

    /// <param name="name">The name of the cluster; empty for none.</param>
    /// <param name="server">"member" or "tenetctl".</param>
    /// <param name="user">The user as whom the server makes calls that have no token; empty for none.</param>
    public static ConsoleReply Reply(string name, string server, string user) => new(
        200,
        "application/json",
        Encoding.UTF8.GetBytes($"{{\"name\":\"{Escape(name)}\",\"server\":\"{server}\",\"user\":\"{Escape(user)}\",\"version\":\"{Escape(ProductVersion.Text)}\"}}"),
        IsGzip: false);

    /// <summary>Arguments that are not UTF-8 arrive with lone surrogates, which JSON cannot hold.</summary>
    private static JsonEncodedText Escape(string text) => JsonEncodedText.Encode(Encoding.UTF8.GetBytes(text));
}
