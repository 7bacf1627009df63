using System.Text.RegularExpressions;

namespace Eos.Tests.Architecture;

/// <summary>
/// Checks that a small command is implemented in a few files and needs no entry in any other table. The example is
/// <c>file tag</c>, whose identifiers are searched for in the product.
/// </summary>
public class CommandFilesTests
{
    private static readonly Regex NamesOfFileTag = new(@"\b(TagPlace\w*|PlaceTagged|WithLocationTag|TagAsync)\b");

    /// <summary>The files of other commands that send the same request.</summary>
    private static readonly string[] Users =
    [
        "Eos.Actors/Admin/Filesystems/FsBulkOperations.cs",
        "Eos.Cli/Commands/Files/ReplicaCommands.cs",
    ];

    [Fact]
    public void A_simple_command_spans_seven_files_from_the_command_line_to_the_directory() =>
        Assert.Equal(
            [
                "Eos.Actors/Api/Gateway/GatewayProtocol.Entries.cs", // the request: fields, names and encoding
                "Eos.Actors/Client/EosClient.Entries.cs", // the client method
                "Eos.Actors/Namespace/Entries/EntryRules.cs", // the command's preconditions
                // command and event: fields, needs, encoding
                "Eos.Actors/Namespace/Protocol/DirectoryProtocol.Entries.cs",
                "Eos.Actors/Namespace/State/DirectoryState.Entries.cs", // the state change
                "Eos.Actors/Operations/EntryOperations.cs", // the gateway's request handler
                "Eos.Cli/Commands/Files/EntryCommands.cs", // the arguments and options of `eos`
            ],
            SourceTree
                .Of("Eos.Actors", "Eos.Hosting", "Eos.Host", "Eos.Cli")
                .Where(file => NamesOfFileTag.IsMatch(file.Text))
                .Select(file => file.Path)
                .Except(Users)
                .Order(StringComparer.Ordinal)
        );
}
