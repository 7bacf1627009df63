using System.ComponentModel;
using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using Eos.Views;

namespace Eos.Operations;

/// <summary>Defines the signing key of tokens, their valid generation, and who may issue them.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class TokenRules
{
    internal const string GenerationKey = "token.generation";

    /// <summary>Derives the token signing key from the capability key, which every node has.</summary>
    public static byte[] KeyOf(CapabilityKey key) => Hmac.Sha256(key.Secret.AsSpan(), "eos token"u8);

    /// <summary>
    /// Returns <c>token.generation</c> of the <c>default</c> space, or 0 if unset. With 0, tokens are disabled.
    /// </summary>
    public static ulong GenerationOf(ViewConfiguration configuration) =>
        Digits.Parse<ulong>(configuration.SpaceKeys(LayoutPolicy.DefaultSpace).GetValueOrDefault(GenerationKey)) ?? 0;

    public static bool MayIssue(Caller caller, DirectoryRecord directory) =>
        Authorization.Authorize(caller, EntryAction.IssueToken, directory, null).IsAllowed;

    /// <summary>Checks whether a token's permission grants a right that the issuer lacks.</summary>
    public static bool Exceeds(Caller caller, DirectoryRecord directory, string permission) =>
        permission.Any(letter =>
            letter switch
            {
                'r' => EntryAction.List,
                'x' => EntryAction.Enter,
                'w' => EntryAction.Write,
                _ => null,
            }
                is { } action
                ? !Authorization.Authorize(caller, action, directory, null).IsAllowed
                : "miqcaAXpt".Contains(letter, StringComparison.Ordinal)
        );
}
