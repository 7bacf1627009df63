using Eos.Identity;

namespace Eos.Namespace;

/// <summary>Restricts paths regardless of permissions. Each check returns null if it has no objection.</summary>
internal static class PathRules
{
    public static Verdict? CheckPublicLevel(in AccessRequest request) =>
        request
            is {
                Path: ({ } path, { Who: { Uid: VirtualIdentity.NobodyId, Link: null } } context),
                Action.Extent: not PathExtent.None
            }
        && path.Names.Length >= context.PublicAccessLevel
            ? Verdict.AccessDenied(
                AccessRule.PublicLevel,
                $"public access is limited to {context.PublicAccessLevel - 1} directory levels"
            )
            : null;

    /// <summary>Checks the activities of a macaroon or OAuth2 token, or else the paths of an Eos token.</summary>
    public static Verdict? CheckCredentialScope(in AccessRequest request)
    {
        if (request is not { Path: ({ } path, { } context), Action: { Extent: not PathExtent.None } action })
            return null;
        if (context.Who.Scopes is { } scopes)
            return CheckActivities(scopes, action, $"{path}") ?? CheckMove(context.Who, scopes, action, $"{path}");
        if (context.TokenPaths is not { } paths)
            return null;
        if (!Covers(paths, action.Extent, path))
            return Deny("the token is not valid for this path");
        return context.Proc is { } proc && IsClosed(paths, proc, action.Extent, $"{path}")
            ? Deny($"a token for the whole instance does not open {proc}")
            : null;
    }

    /// <summary>Closes the recycle bins and the preserved files to a token that does not name them.</summary>
    private static bool IsClosed(TokenScope paths, string proc, PathExtent extent, string path) =>
        (extent == PathExtent.Entry ? path : $"{path}/").StartsWith(proc, StringComparison.Ordinal)
        && !paths.Paths.Any(given => given.StartsWith(proc, StringComparison.Ordinal));

    private static bool Covers(TokenScope paths, PathExtent extent, EosPath path) =>
        extent switch
        {
            PathExtent.Entry => paths.Has($"{path}"),
            PathExtent.File => paths.HasFile($"{path}"),
            PathExtent.Directory => paths.HasDirectory($"{path}"),
            _ => (extent == PathExtent.Name || paths.Tree) && paths.HasNamesIn($"{path.Parent}"),
        };

    /// <summary>Checks the activities of the whole request. A read also needs the right to download.</summary>
    private static Verdict? CheckActivities(Scopes scopes, EntryAction action, string path) =>
        (action.Extent == PathExtent.File ? scopes.ForFile(path) : scopes).Allow(path)
        && (action.PolicyActions is not ["GetObject"] || scopes.At(path).HasFlag(Activities.Download))
            ? null
            : Deny("the token does not allow this operation on this path");

    /// <summary>Checks a rename. The token must not allow more at the new path than at the old one.</summary>
    private static Verdict? CheckMove(VirtualIdentity who, Scopes scopes, EntryAction action, string to)
    {
        if (action.From is not { } from)
            return null;
        var isDirectory = action.Extent == PathExtent.Tree;
        if (isDirectory && who.Proof == Proof.Issuer && !scopes.At($"{from}").HasFlag(Activities.Delete))
            return Deny("renaming a directory needs the scope storage.modify");
        return scopes.GainsByMove($"{from}", to) ? Deny($"the token allows more at this path than at {from}") : null;
    }

    private static Verdict Deny(string text) => Verdict.AccessDenied(AccessRule.CredentialScope, text);
}
