using Eos.Identity;
using Eos.Instance;

namespace Eos.Admin;

/// <summary>The notices of <c>eos health</c> about wide access, which leave the status OK.</summary>
internal static class AccessHealth
{
    public static IEnumerable<HealthProblem> Problems(InstanceState instance)
    {
        if (!VidBook.Parse(instance.Section(VidBook.Section)).RefusesAnonymous)
            yield return new(
                HealthLevel.Ok,
                "settings",
                "clients without credentials are served as the user nobody",
                "Run 'eos vid anonymous off'."
            );

        foreach (var rule in TrustRule.In(instance).Where(rule => rule.TrustsAllClients))
            yield return new(
                HealthLevel.Ok,
                "settings",
                $"the trust rule {rule.Name} accepts the tokens of every client of {rule.Issuer}",
                $"Run 'eos s3 trust rm {rule.Name}', and add it again with a client id as --audience."
            );
    }
}
