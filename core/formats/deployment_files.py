"""Names the files that mark a folder as a kustomization or as a Helm chart."""

KUSTOMIZATION_FILE_NAMES = ("kustomization.yaml", "kustomization.yml", "Kustomization")
CHART_FILE_NAME = "Chart.yaml"
