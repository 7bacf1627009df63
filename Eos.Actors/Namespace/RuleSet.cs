using System.Collections.Immutable;
using System.ComponentModel;
using System.Runtime.CompilerServices;
using Eos.Identity;

namespace Eos.Namespace;

/// <summary>
/// The parsed rules of one <c>sys.acl</c> or <c>user.acl</c>. An ACL may have thousands of rules, so long ACLs are
/// cached and indexed by subject.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RuleSet
{
    /// <summary>The max number of rules that are scanned without an index.</summary>
    private const int MaxUnindexedRules = 32;

    /// <summary>The min length of an ACL, in characters, for its parsed form to be cached.</summary>
    private const int MinCachedLength = 512;

    public static readonly RuleSet None = new([]);

    private static readonly ConditionalWeakTable<string, RuleSet> SystemAclCache = [];
    private static readonly ConditionalWeakTable<string, RuleSet> UserAclCache = [];

    private readonly ImmutableArray<AclRule> _rules;
    private readonly ILookup<(AclSubject, uint, string), AclRule>? _bySubject;

    private RuleSet(ImmutableArray<AclRule> rules)
    {
        _rules = rules;
        if (rules.Length > MaxUnindexedRules)
            _bySubject = rules.ToLookup(r => (r.Subject, r.Id, r.Name));
    }

    public bool IsEmpty => _rules.IsEmpty;

    /// <summary>Parses a stored ACL. Errors are ignored, because invalid ACLs are never stored.</summary>
    public static RuleSet Parse(string text, bool isUser)
    {
        if (text.Length == 0)
            return None;
        if (text.Length < MinCachedLength)
            return ParseUncached(text, isUser);
        return isUser
            ? UserAclCache.GetValue(text, t => ParseUncached(t, true))
            : SystemAclCache.GetValue(text, t => ParseUncached(t, false));
    }

    /// <summary>Returns all rules that match the caller, and possibly a few others.</summary>
    public ImmutableArray<AclRule> About(Caller caller)
    {
        if (_bySubject is null)
            return _rules;
        var found = ImmutableArray.CreateBuilder<AclRule>();
        found.AddRange(_bySubject[(AclSubject.User, caller.Uid, "")]);
        found.AddRange(_bySubject[(AclSubject.Group, caller.Gid, "")]);
        foreach (var gid in caller.Gids)
            found.AddRange(_bySubject[(AclSubject.Group, gid, "")]);
        foreach (var group in caller.Groups)
            found.AddRange(_bySubject[(AclSubject.EGroup, 0, group)]);
        found.AddRange(_bySubject[(AclSubject.Key, 0, caller.Key)]);
        found.AddRange(_bySubject[(AclSubject.Everybody, 0, "")]);
        return found.ToImmutable();
    }

    private static RuleSet ParseUncached(string text, bool isUser) => new(AclText.Parse(text, isUser).Rules);
}
