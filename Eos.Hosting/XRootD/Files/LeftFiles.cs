using System.Collections.Concurrent;
using Eos.Host.Authentication;

namespace Eos.Host.XRootD;

/// <summary>
/// <see cref="LocalFiles"/> that were open when their connections broke, with the redirects that their clients had been
/// spared. Who comes back gets his, and goes on at the data port.
/// </summary>
internal sealed class LeftFiles
{
    private const int Max = 4096;

    private readonly ConcurrentDictionary<Opener, Func<Reply>> _redirects = new();

    /// <summary>Clients that never come back fill the table. Who is forgotten is treated as after a restart.</summary>
    public void Add(RootSession session, RootPath path, bool writes, Func<Reply> redirect)
    {
        if (_redirects.Count >= Max)
            _redirects.Clear();
        _redirects[Opener.Of(session, path, writes)] = redirect;
    }

    /// <summary>Once; null: nothing is known of such a file.</summary>
    public Reply? Take(RootSession session, RootPath path, bool writes) =>
        _redirects.TryRemove(Opener.Of(session, path, writes), out var redirect) ? redirect() : null;

    /// <summary>The redirect has a capability, so it needs the same credentials as the first open.</summary>
    private sealed record Opener(string Process, ClientIdentity Client, string Token, string Path, bool Writes)
    {
        public static Opener Of(RootSession session, RootPath path, bool writes) =>
            new($"{session.Process}@{session.Host}", session.Client, path.Value("authz"), path.Path, writes);
    }
}
