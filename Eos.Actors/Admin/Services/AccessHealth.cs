using Eos.Identity;
using Eos.Instance;

namespace Eos.Admin;

/// <summary>The notice of <c>eos health</c> about anonymous access, which leaves the status OK.</summary>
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
    }
}
