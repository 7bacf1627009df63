using Eos.Api;
using Eos.Scheduling;
using Eos.Views;

namespace Eos.Operations;

/// <summary>Finds the conversion that a space's policies currently require for a file.</summary>
internal static class PolicyConversions
{
    /// <summary>Checks whether policies apply; they pause while the converter is off, to bound its queue.</summary>
    public static bool AreOn(OperationFacts facts) =>
        facts.View().Configuration.IsOn(LayoutPolicy.DefaultSpace, ConversionPolicy.Key)
        && ServiceKeys.IsOn(facts.Instance(), "converter.status");

    public static Conversion? Find(OperationFacts facts, string occasion, Content file)
    {
        var view = facts.View();
        if (!AreOn(facts) || file.Locations is not [var fs, ..] || !view.Filesystems.TryGetValue(fs, out var home))
            return null;

        var space = home.Report.Identity.Space;
        return ConversionPolicy.Find(view.Configuration.SpaceKeys(space), space, occasion, file);
    }
}
