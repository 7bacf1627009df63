using System.ComponentModel;
using Eos.Identity;

namespace Eos.Gateway;

/// <summary>
/// Caches the identities of callers until the mapping rules or the users change. Mutable; owned by one gateway.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class KnownClaims(int size)
{
    private readonly Dictionary<GatewayProtocol.Claim, Mapped> _known = [];
    private VidBook? _rules;
    private UserBook? _users;

    /// <param name="map">Computes the identity on a cache miss.</param>
    public Mapped Map(GatewayProtocol.Claim claim, VidBook rules, UserBook users, Func<Mapped> map)
    {
        // Tokens, tickets and passwords can expire, so they are not cached.
        if (claim.Token.Length > 0 || claim.Ticket.Length > 0 || claim.Login.Length > 0)
            return map();
        if (!ReferenceEquals(_rules, rules) || !ReferenceEquals(_users, users) || _known.Count >= size)
            _known.Clear();
        _rules = rules;
        _users = users;
        if (!_known.TryGetValue(claim, out var mapped))
            _known[claim] = mapped = map();
        return mapped;
    }
}
