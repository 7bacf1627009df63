using Eos.Api;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>A policy that narrows a key or session. A request needs an Allow from each of its policies.</summary>
/// <param name="Name">What a denial calls the policy.</param>
internal sealed record CredentialPolicy(string Name, BucketPolicy Policy)
{
    /// <summary>Parses a policy that <see cref="Validate"/> has accepted, or that Eos has written.</summary>
    public static CredentialPolicy Parse(string name, string json) => new(name, PolicyParser.ParseForCredential(json));

    /// <summary>Returns an error that names the element that cannot be enforced, or null if there is none.</summary>
    public static Refusal? Validate(string json, int maxLength)
    {
        if (json.Length > maxLength)
            return new(Errno.Invalid, $"policy: it has {json.Length} characters, but at most {maxLength} are allowed");
        try
        {
            return PolicyValidator.FindCredentialError(PolicyParser.ParseForCredential(json)) is { } error
                ? new(Errno.Invalid, $"policy: {error}")
                : null;
        }
        catch (EosException malformed)
        {
            return new(Errno.Invalid, malformed.Message);
        }
    }
}
