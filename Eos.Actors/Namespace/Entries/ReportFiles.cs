using Eos.Api;

namespace Eos.Namespace;

/// <summary>Defines the files that endpoints replace with the storage resource report.</summary>
internal static class ReportFiles
{
    /// <summary>Checks the owner too, because earlier releases let other users set the attribute.</summary>
    public static bool IsReport(this FileRecord file) =>
        file.Owner.Uid == 0
        && file.Attributes.TryGetValue(AttributeKeys.Command, out var command)
        && AttributeKeys.NamesReport(command);
}
