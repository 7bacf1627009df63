using System.Text.RegularExpressions;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Rights;

/// <summary>Tests the saves of documents that are directories.</summary>
public sealed class FolderSaveTests : SaveScenario
{
    [Theory]
    [InlineData("mkdir new; put new/f; mv pack old; mv new pack; rm-r old")]
    [InlineData("mkdir new; put new/f; rm-r pack; wait; mv new pack")]
    [InlineData("mkdir new; put new/f; rm pack/f; rmdir pack; mv new pack")]
    [InlineData("mkdir new; put new/f; rm pack/f; mv new pack")]
    [InlineData("mkdir sub/new; put sub/new/f; mv pack sub/old; mv sub/new pack; rm-r sub/old")]
    [InlineData("mkdir pack.sb-1; put pack.sb-1/f; mv pack old; mv pack.sb-1 pack; rm-r old")]
    [InlineData("mv pack old; mkdir pack; put pack/f; rm-r old")]
    public void A_document_that_is_a_directory_stays_as_private_or_open_as_it_is(string steps)
    {
        Play(Ann, "mkdir pack; put pack/f");
        World.Run(Ann, $"share add {Top} --with=cem");

        foreach (var verb in new[] { "open", "close", "open" })
        {
            World.Run(Ann, $"share {verb} {Top}/pack");

            Play(Ann, steps, hasNoModes: true);

            Assert.Equal(
                (true, verb == "open"),
                (World.Reads(Ann, $"{Top}/pack/f"), World.Reads(Cem, $"{Top}/pack/f"))
            );
        }
    }

    [Theory]
    [InlineData("fill new; mv pack old; wait; mv new pack; rm-r old")]
    [InlineData("fill sub/new; rm-r pack; mv sub/new pack")]
    [InlineData("fill new; rm pack/f; rm-r pack/d; rm-r pack/e; rm pack/open; rmdir pack; mv new pack")]
    [InlineData("fill pack.sb-1; mv pack old; mv pack.sb-1 pack; rm-r old")]
    [InlineData("mkdir pack.sb-1; fill pack.sb-1/pack; rm-r pack; mv pack.sb-1/pack pack; rmdir pack.sb-1")]
    [InlineData("mv pack old; fill pack; rm-r old")]
    public void The_private_entries_of_a_document_stay_private_and_the_others_open(string steps)
    {
        string[] files = ["f", "d/f", "d/open", "e/f", "open"];
        Play(Ann, Expand("fill pack"));
        World.Run(Root, "space config default space.token.generation=1");
        var token = World.TokenOfLink(World.Run(Ann, $"share add {Top} --link").Records[0]["url"]!);
        foreach (var name in (string[])["f", "d/f", "e"])
            World.Run(Ann, $"share close {Top}/pack/{name}");

        for (var save = 0; save < 3; save++)
            foreach (var step in Expand(steps).Split("; "))
            {
                Play(Ann, step, hasNoModes: true);

                Eos.ClearPathCache();
                foreach (var folder in (string[])["pack", "pack.sb-1", "pack.sb-1/pack"])
                    Assert.All(["f", "d/f", "e/f"], name =>
                        Assert.False(World.Reads(token, $"{Top}/{folder}/{name}"), step)
                    );
            }

        Assert.All(files, name => Assert.True(World.Reads(Ann, $"{Top}/pack/{name}")));
        Assert.Equal(["d/open", "open"], files.Where(name => World.Reads(token, $"{Top}/pack/{name}")));

        string Expand(string text) =>
            Regex.Replace(
                text,
                "fill ([^;]+)",
                $"mkdir $1; mkdir $1/d; mkdir $1/e; {string.Join("; ", files.Select(name => $"put $1/{name}"))}"
            );
    }

    [Theory]
    [InlineData("doc")]
    [InlineData("sub")]
    public void The_temporary_folder_of_a_private_document_is_private(string document)
    {
        World.Run(Ann, $"share add {Top} --with=cem");
        World.Chmod($"{Top}/{document}", "700");

        Play(Ann, $"mkdir {document}.sb-1; put {document}.sb-1/f; mkdir x.sb-1; put x.sb-1/f", hasNoModes: true);

        Assert.False(World.Reads(Cem, $"{Top}/{document}.sb-1/f"));
        Assert.True(World.Reads(Cem, $"{Top}/x.sb-1/f"));
    }

    [Fact]
    public void A_protocol_with_modes_can_give_the_name_of_a_private_directory_to_an_open_one()
    {
        World.Run(Ann, $"share add {Top} --with=cem");
        World.Chmod($"{Top}/sub", "700");

        Play(Ann, "mkdir new; put new/f; mv sub old; mv new sub");

        Assert.True(World.Reads(Cem, $"{Top}/sub/f"));
    }
}
