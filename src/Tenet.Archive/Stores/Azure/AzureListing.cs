using System.Xml;
using System.Xml.Linq;

namespace Tenet.Archive;

/// <summary>Reads the pages of List Blobs. Azure may end a page early, even before its first name, so only a missing marker ends the listing.</summary>
internal static class AzureListing
{
    /// <exception cref="SpoiltAnswerException">The answer is not a whole page of a listing.</exception>
    public static async Task<ListingPage> ReadAsync(AzureCalls calls, string prefix, string? marker, CancellationToken end)
    {
        AzureRequest request = new(HttpMethod.Get, Blob: null)
        {
            Query = { ["restype"] = "container", ["comp"] = "list", ["maxresults"] = $"{calls.Limits.PageNames}" },
        };
        if (prefix.Length > 0)
            request.Query["prefix"] = prefix;
        if (marker is not null)
            request.Query["marker"] = marker;
        using HttpResponseMessage response = await calls.SendAsync(request, end).ConfigureAwait(false);
        XElement? page = await XmlOfAsync(response, end).ConfigureAwait(false);
        if (page?.Name != "EnumerationResults" || page.Element("Blobs") is not { } blobs)
            throw new SpoiltAnswerException("it is not a listing of blobs");

        // An account with a hierarchical namespace lists its directories too.
        string[] names = [.. blobs.Elements("Blob").Where(static blob => blob.Element("Properties")?.Element("ResourceType")?.Value != "directory").Select(NameOf)];
        return new ListingPage(names, page.Element("NextMarker")?.Value is { Length: > 0 } next ? next : null);
    }

    /// <summary>The body of an answer; null if it is no XML, or is cut.</summary>
    public static async Task<XElement?> XmlOfAsync(HttpResponseMessage response, CancellationToken end)
    {
        try
        {
            using XmlReader reader = XmlReader.Create(await response.Content.ReadAsStreamAsync(end).ConfigureAwait(false));
            return XElement.Load(reader);
        }
        catch (XmlException)
        {
            return null;
        }
    }

    /// <summary>A name with characters that XML forbids is percent-encoded.</summary>
    private static string NameOf(XElement blob) => blob.Element("Name") switch
    {
        null => "",
        var name when name.Attribute("Encoded")?.Value == "true" => Uri.UnescapeDataString(name.Value),
        var name => name.Value,
    };
}
