namespace Tenet.Peer.Sending;

/// <summary>The URLs of a member, of which one is in use. When it fails, the next one is used.</summary>
internal sealed class PeerUrls(IReadOnlyList<string> urls)
{
    private readonly Lock _lock = new();
    private IReadOnlyList<string> _urls = urls;
    private int _picked;
    private string? _redirect;

    /// <summary>Gets the URL in use.</summary>
    public string Pick()
    {
        lock (_lock)
            return _redirect ?? _urls[_picked];
    }

    /// <summary>All URLs.</summary>
    public IReadOnlyList<string> All
    {
        get
        {
            lock (_lock)
                return _urls;
        }
    }

    /// <summary>Records that a URL failed.</summary>
    public void Unreachable(string url)
    {
        lock (_lock)
        {
            if (_urls[_picked] == url)
                _picked = (_picked + 1) % _urls.Count;
        }
    }

    /// <summary>Replaces the URLs.</summary>
    public void Update(IReadOnlyList<string> urls)
    {
        lock (_lock)
        {
            if (urls.SequenceEqual(_urls))
                return;
            _urls = urls;
            _picked = 0;
            _redirect = urls.Contains(_redirect) ? null : _redirect;
        }
    }

    /// <summary>Uses this URL for as long as it is not among the others.</summary>
    public void Redirect(string url)
    {
        lock (_lock)
            _redirect = _urls.Contains(url) ? null : url;
    }
}
