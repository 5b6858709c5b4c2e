using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Tenet.Client;

namespace Tenet.Extensions.Hosting;

/// <summary>Stores the keys of data protection below a prefix.</summary>
internal sealed class ProtectionKeys(TenetClient client, string prefix) : IXmlRepository
{
    public IReadOnlyCollection<XElement> GetAllElements() =>
        [.. Wait(() => client.Kv.RangeAsync(KeyRange.Prefix(prefix))).Items.Select(static item => XElement.Parse(item.ValueText))];

    public void StoreElement(XElement element, string friendlyName) =>
        Wait(() => client.Kv.PutAsync(prefix + (string.IsNullOrEmpty(friendlyName) ? Guid.NewGuid().ToString() : friendlyName), element.ToString(SaveOptions.DisableFormatting)));

    /// <summary>Blocks, because the interface is synchronous. The call runs on the pool, where the caller's context cannot deadlock it.</summary>
    private static T Wait<T>(Func<Task<T>> call) => Task.Run(call).GetAwaiter().GetResult();
}
