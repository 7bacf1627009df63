using System.Collections.Concurrent;
using Eos.Host.Authentication;

namespace Eos.Host.XRootD;

/// <summary>
/// Remembers the <see cref="LocalFiles"/> that were open when their connection broke, with the redirect that each
/// client skipped. A client that reconnects gets that redirect, and continues at the data port.
/// </summary>
internal sealed class DisconnectedLocalFiles
{
    private const int MaxEntries = 4096;

    private readonly ConcurrentDictionary<OpenKey, Func<Reply>> _redirects = new();

    /// <summary>Stores a redirect. If abandoned entries fill the table, it is cleared, as by a restart.</summary>
    public void Add(RootSession session, RootPath path, bool writes, Func<Reply> redirect)
    {
        if (_redirects.Count >= MaxEntries)
            _redirects.Clear();
        _redirects[OpenKey.Of(session, path, writes)] = redirect;
    }

    /// <summary>Removes and returns the redirect for a file, or returns null if there is none.</summary>
    public Reply? Take(RootSession session, RootPath path, bool writes) =>
        _redirects.TryRemove(OpenKey.Of(session, path, writes), out var redirect) ? redirect() : null;

    /// <summary>The lookup key. It includes the credentials, because the redirect holds a capability.</summary>
    private sealed record OpenKey(string Process, ClientIdentity Client, string Token, string Path, bool Writes)
    {
        public static OpenKey Of(RootSession session, RootPath path, bool writes) =>
            new(
                $"{session.Process}@{session.Host}",
                session.Client with
                {
                    Certificate = null,
                },
                path.Value("authz"),
                path.Path,
                writes
            );
    }
}
