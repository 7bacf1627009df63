using System.ComponentModel;
using Eos.Identity;

namespace Eos.Gateway;

/// <summary>
/// Who callers are that have come before. Holds while the rules and the users are the same ones. Mutable; belongs to
/// one gateway.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class KnownClaims(int size)
{
    private readonly Dictionary<GatewayProtocol.Claim, Mapped> _known = [];
    private VidBook? _rules;
    private UserBook? _users;

    /// <param name="map">Finds out who it is.</param>
    public Mapped Map(GatewayProtocol.Claim claim, VidBook rules, UserBook users, Func<Mapped> map)
    {
        // Tokens, tickets and passwords end.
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
