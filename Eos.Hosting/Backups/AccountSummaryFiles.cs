using Eos.Kernel;

namespace Eos.Host;

/// <summary>Reads and writes the summary and its delta in a folder. Methods block, and throw on I/O errors.</summary>
internal static class AccountSummaryFiles
{
    private const string SummaryName = "accounts.json",
        DeltaName = "accounts-delta.json";

    /// <summary>Returns the summary with its delta applied, or null if it is missing or damaged.</summary>
    public static AccountSummary? Read(string folder) =>
        AccountSummary.Decode(ReadFile(folder, SummaryName)) is { } summary
            ? AccountSummaryDelta.Decode(ReadFile(folder, DeltaName))?.ApplyTo(summary) ?? summary
            : null;

    /// <param name="hasSummary">Whether this summary was written to the folder before.</param>
    public static void Write(string folder, AccountSummary summary, AccountSummaryDelta delta, bool hasSummary)
    {
        StableStorage.CreateFolder(folder);
        var file = Path.Combine(folder, SummaryName);
        if (!hasSummary || !File.Exists(file))
            StableStorage.WriteFile(file, summary.Encode());
        if (delta.Count > 0)
            StableStorage.WriteFile(Path.Combine(folder, DeltaName), delta.Encode());
    }

    private static byte[] ReadFile(string folder, string name) =>
        Path.Combine(folder, name) is var file && File.Exists(file) ? File.ReadAllBytes(file) : [];
}
