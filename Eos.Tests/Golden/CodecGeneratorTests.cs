using System.Reflection;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Eos.Tests.Golden;

/// <summary>Tests what the generator rejects. <see cref="CodecTests"/> checks the codecs that it generates.</summary>
public class CodecGeneratorTests
{
    private const string Header = """
        using Eos.Kernel;
        namespace Eos.Examples;
        interface INamed { [Field(1)] string Name { get; } }
        record Pair(ulong First, ulong Second);

        """;

    private static readonly MetadataReference[] References =
    [
        .. new[] { "System.Private.CoreLib", "System.Runtime", "Eos.Actors" }.Select(name =>
            MetadataReference.CreateFromFile(Assembly.Load(name).Location)
        ),
    ];

    [Theory]
    [InlineData("([Field(1)] ulong A, ulong B);", "R.B has no field number")]
    [InlineData("([Field(1)] ulong A) { internal bool B { get; init; } }", "R.B has no field number")]
    [InlineData("([Field(1)] ulong A, [Field(1)] bool B);", "R.B has field number 1, which A already uses")]
    [InlineData("(string Name, [Field(1)] bool B) : INamed;", "R.B has field number 1, which Name already uses")]
    [InlineData("([Field(1, 2)] Pair A, [Field(2)] bool B);", "R.B has field number 2, which A already uses")]
    [InlineData("([Field(0)] ulong A);", "R.A has field number 0, which is not between 1 and")]
    [InlineData("([Field(1)] Pair A);", "R.A cannot encode Pair")]
    [InlineData("([Field(1, After = 2)] ulong A);", "R.A cannot be written after field 2")]
    [InlineData("([Field(1, As = \"Other\")] ulong A);", "R.A needs As = nameof(")]
    public void An_invalid_field_fails_the_build(string record, string message)
    {
        foreach (var attribute in new[] { "Wire", "Message" })
        {
            var source = Compile($"[{attribute}(\"r\")] partial record R{record}");

            var error = Assert.Single(CreateDriver().RunGenerators(source).GetRunResult().Diagnostics);

            Assert.Equal(("EOS001", DiagnosticSeverity.Error), (error.Id, error.Severity));
            Assert.StartsWith(message, error.GetMessage());
            Assert.True(error.Location.IsInSource);
        }
    }

    [Fact]
    public void Inherited_computed_and_omitted_members_need_no_number()
    {
        var source = Compile(
            """
            [Wire("r")]
            partial record R(string Name) : INamed
            {
                public int Length => Name.Length;
                [Eos.Wire.NotEncoded] public bool IsLocal { get; init; }
            }
            """
        );

        CreateDriver().RunGeneratorsAndUpdateCompilation(source, out var generated, out var errors);

        Assert.Empty(errors);
        Assert.DoesNotContain(generated.GetDiagnostics(), one => one.Severity >= DiagnosticSeverity.Warning);
        Assert.Single(generated.GetTypeByMetadataName("Eos.Examples.R")!.GetMembers("Codec"));
    }

    [Fact]
    public void An_edit_that_changes_no_codec_reuses_the_generated_source()
    {
        var source = Compile("[Wire(\"r\")] partial record R([Field(1)] ulong A);");
        var edited = source.AddSyntaxTrees(CSharpSyntaxTree.ParseText("class Other;"));

        var result = CreateDriver().RunGenerators(source).RunGenerators(edited).GetRunResult().Results.Single();

        var outputs = result.TrackedOutputSteps.Values.SelectMany(steps => steps).SelectMany(step => step.Outputs);
        Assert.Equal([IncrementalStepRunReason.Cached], outputs.Select(output => output.Reason).Distinct());
    }

    /// <summary>The assembly has the name of this one, which may use the internal attributes.</summary>
    private static CSharpCompilation Compile(string source) =>
        CSharpCompilation.Create(
            "Eos.Tests",
            [CSharpSyntaxTree.ParseText(Header + source)],
            References,
            new(OutputKind.DynamicallyLinkedLibrary)
        );

    private static CSharpGeneratorDriver CreateDriver()
    {
        var type = Type.GetType("Eos.Generators.CodecGenerator, Eos.Generators", throwOnError: true)!;
        var generator = (IIncrementalGenerator)Activator.CreateInstance(type)!;
        return CSharpGeneratorDriver.Create(
            [generator.AsSourceGenerator()],
            driverOptions: new(default, trackIncrementalGeneratorSteps: true)
        );
    }
}
