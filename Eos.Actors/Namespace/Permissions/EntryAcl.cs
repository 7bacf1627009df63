using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;

namespace Eos.Namespace;

/// <summary>The ACLs parsed from an entry's attributes.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record EntryAcl(RuleSet Sys, RuleSet User, bool EvaluatesUser)
{
    public const string SysKey = AttributeKeys.SysAcl;
    public const string UserKey = AttributeKeys.UserAcl;

    /// <summary>The attribute that enables <c>user.acl</c>.</summary>
    public const string EvaluateKey = "sys.eval.useracl";

    /// <summary>The attribute for an owner's shares where <c>user.acl</c> is off. Adds to other ACLs.</summary>
    internal const string OwnerKey = AttributeKeys.OwnerAcl;

    public static readonly EntryAcl None = new(RuleSet.None, RuleSet.None, false);

    /// <summary>The rules parsed from <see cref="OwnerKey"/>.</summary>
    internal RuleSet Shared { get; init; } = RuleSet.None;

    public bool IsEmpty => Sys.IsEmpty && Shared.IsEmpty && (User.IsEmpty || !EvaluatesUser);

    public static EntryAcl Parse(ImmutableSortedDictionary<string, string> attributes)
    {
        if (attributes.IsEmpty)
            return None;
        var sys = attributes.GetValueOrDefault(SysKey, "");
        var user = attributes.GetValueOrDefault(UserKey, "");
        var evaluates = attributes.ContainsKey(EvaluateKey);
        var shared = attributes.GetValueOrDefault(OwnerKey, "");
        return sys.Length + user.Length + shared.Length == 0 && !evaluates
            ? None
            : new EntryAcl(RuleSet.Parse(sys, false), RuleSet.Parse(user, true), evaluates)
            {
                Shared = RuleSet.Parse(shared, true),
            };
    }
}

[EditorBrowsable(EditorBrowsableState.Never)]
public static class DirectoryAcl
{
    extension(DirectoryRecord directory)
    {
        /// <summary>The directory's ACLs, parsed once and cached because every create needs them.</summary>
        public EntryAcl Acl => directory.Derive(EntryAcl.Parse);
    }
}
