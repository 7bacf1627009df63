using System.Text.RegularExpressions;

namespace Eos.Tests.Architecture;

/// <summary>
/// Whoever adds a small command writes it in these files and in no table elsewhere. `file tag` stands for all of them:
/// its words are looked for in the whole product.
/// </summary>
public class CommandFilesTests
{
    private static readonly Regex NamesOfFileTag = new(@"\b(TagPlace\w*|PlaceTagged|WithPlace|TagAsync)\b");

    /// <summary>Other commands that send it.</summary>
    private static readonly string[] Users =
    [
        "Eos.Actors/Admin/Filesystems/FsBulkOperations.cs",
        "Eos.Cli/Commands/Files/ReplicaCommands.cs",
    ];

    [Fact]
    public void A_command_from_the_command_line_to_the_directory_stands_in_seven_files() =>
        Assert.Equal(
            [
                "Eos.Actors/Api/Gateway/GatewayProtocol.Entries.cs", // the request: its fields, its names, its bytes
                "Eos.Actors/Client/EosClient.Entries.cs", // the method of the client
                "Eos.Actors/Namespace/Entries/EntryRules.cs", // when the command is allowed
                "Eos.Actors/Namespace/Protocol/DirectoryProtocol.Entries.cs", // command and event: fields, needs, bytes
                "Eos.Actors/Namespace/State/DirectoryState.Entries.cs", // what the event changes
                "Eos.Actors/Operations/EntryOperations.cs", // how the gateway carries the request out
                "Eos.Cli/Commands/Files/EntryCommands.cs", // the words and options of `eos`
            ],
            SourceTree
                .Of("Eos.Actors", "Eos.Hosting", "Eos.Host", "Eos.Cli")
                .Where(file => NamesOfFileTag.IsMatch(file.Text))
                .Select(file => file.Path)
                .Except(Users)
                .Order(StringComparer.Ordinal)
        );
}
